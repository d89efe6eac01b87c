// `mysql: ADDRESS:PORT`: a login to MySQL or MariaDB, and perhaps which part the server plays.

import Base
import Health

extension ProbeKind {
  static var mysql: ProbeKind {
    ProbeKind(key: "mysql", options: ["user", "galera"] + DatabaseKeys.all, example: "mysql: 127.0.0.1:3306") { map in
      let target: Target? = map.optional("mysql", .target(usualPort: 3306))
      let user: String = map.optional("user", .text("the name of a user", example: "baton")) ?? MySQLProbe.defaultUser
      let galera: MySQLProbe.Galera? = map.optional("galera", Reader<MySQLProbe.Galera>.word)
      let keys = DatabaseKeys(map, target: target)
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
