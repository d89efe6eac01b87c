// The words of checks.

extension KnownWords {
  static let script: Table = [
    (.translated("a probe"), ["script"]),
    (.translated("`interval`"), ["interval"]),
    (.translated("`timeout`"), ["timeout"]),
    (.translated("`weight`"), ["weight"]),
    (.translated("`rise`"), ["rise"]),
    (.translated("`fall`"), ["fall"]),
    (.translated("`user`"), ["user"]),
    (.dropped("the first result counts at once, and nothing is assumed before it"), ["init_fail"]),
  ]

  static let trackProcess: Table = [
    (.translated("`process`"), ["process"]),
    (.translated("`minimum`"), ["quorum"]),
    (.translated("`weight`"), ["weight"]),
    (.translated("`debounce`"), ["delay", "terminate_delay"]),
    (.dropped("a process that is back counts at the next attempt"), ["fork_delay"]),
    (
      .decision(
        "a `process` probe looks at the name alone",
        advice: "use `pidfile`, or an `exec` probe with `pgrep -f`"
      ),
      ["param_match", "full_command", "quorum_max"]
    ),
  ]

  static let trackFile: Table = [
    (.translated("`file`"), ["file"]),
    (.translated("`weight`"), ["weight"]),
    (.lost("Baton writes no such file; without one, nothing is added to the priority"), ["init_file"]),
  ]
}
