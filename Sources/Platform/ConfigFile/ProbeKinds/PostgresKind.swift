// `postgres: ADDRESS:PORT`: whether the server takes connections, and with a login which part it plays.

import Health

extension ProbeKind {
  static var postgres: ProbeKind {
    ProbeKind(key: "postgres", options: ["user", "database"] + DatabaseKeys.all, example: "postgres: 127.0.0.1:5432") {
      map in
      let target = map.optional("postgres", .target(usualPort: 5432))
      let user = map.optional("user", .text("the name of a user", example: "postgres")) ?? "postgres"
      let database = map.optional("database", .text("the name of a database", example: "shop"))
      let keys = DatabaseKeys(map, target: target)
      if !map.has("role"), !map.has("password-file") {
        map.reject(
          ["hold"],
          because: "without a login there is no session to keep open",
          "add `role` or `password-file`"
        )
      }
      return target.map { target in
        .postgres(
          PostgresProbe(
            target: target,
            user: user,
            database: database,
            passwordFile: keys.passwordFile,
            tls: keys.tls,
            role: keys.role,
            isHeld: keys.isHeld
          )
        )
      }
    }
  }
}
