// `mysql: ADDRESS:PORT`: a login to MySQL or MariaDB, and perhaps which part the server plays.

import Base
import Health

extension ProbeKind {
  static var mysql: ProbeKind {
    ProbeKind(key: "mysql", options: ["user", "galera"] + DatabaseKeys.all, example: "mysql: 127.0.0.1:3306") { map in
      let target: Target? = map.optional("mysql", .target(example: "127.0.0.1:3306"))
      let user: String = map.optional("user", .text("the name of a user", example: "baton")) ?? MySQLProbe.defaultUser
      let galera: MySQLProbe.Galera? = map.optional("galera", .galera)
      let keys: DatabaseKeys = DatabaseKeys(map, target: target)
      return target.map { target in
        .mysql(
          MySQLProbe(
            target: target,
            user: user,
            passwordFile: keys.passwordFile,
            tls: keys.tls,
            role: keys.role,
            galera: galera,
            isHeld: keys.isHeld
          )
        )
      }
    }
  }
}

extension Reader where Value == MySQLProbe.Galera {
  fileprivate static var galera: Reader {
    scalar("`synced` or `synced-or-donor`") { (text) throws(UnreadableText) in
      guard let states = MySQLProbe.Galera(rawValue: text) else {
        throw UnreadableText("expected `synced` or `synced-or-donor`, found \(quoted(text))")
      }
      return states
    }
  }
}
