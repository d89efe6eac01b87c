// Tests the answers of baton-web beside real daemons.

import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Status over HTTP")
  struct WebTests {
    @Test("A dead master is no master two seconds later, on the page and for load balancers")
    func deadMaster() throws {
      try Cluster.settled { pair in
        let servers = try pair.hosts.map { host in
          // By a directory in its arguments it would be taken for a part of the daemon, and be killed with it.
          try pair.startProgram(
            ["env", "BATON_RUNTIME_DIRECTORY=" + pair.runtime(of: host), BatonTests.programs + "/baton-web"],
            on: host
          )
        }
        defer { for server in servers { server.end() } }
        try pair.wait(for: "both to tell the same master") {
          ask(pair.alpha, "groups/web/master").status == 200 && ask(pair.beta, "groups/web/backup").status == 200
        }
        #expect(ask(pair.beta, "groups/web/master").status == 503)
        #expect(ask(pair.alpha, "").body.contains("master <b>alpha</b>, standby beta"))

        try pair.end(pair.alpha, by: SIGKILL)
        try pair.wait(for: "both to tell the new master", atMost: .seconds(2)) {
          ask(pair.alpha, "groups/web/master").status == 503 && ask(pair.beta, "groups/web/master").status == 200
        }
        #expect(ask(pair.alpha, "").body.contains("<h1>No response from alpha"))
        #expect(ask(pair.beta, "").body.contains("<b>beta</b>"))
        #expect(ask(pair.alpha, "healthz").status == 200 && ask(pair.alpha, "readyz").status == 503)
      }
    }

    @Test("Without a token, a failed hook is shown without what it printed")
    func hiddenOutput() throws {
      try Cluster.inLab { pair in
        let hook = pair.alpha.directory + "/hook"
        try Files.write("#!/bin/sh\necho hunter2\nexit 3\n", to: hook, mode: 0o755)
        var plan = DaemonPlan()
        plan.hooks = "{ master: [\(hook)] }"
        try pair.write(plan, on: pair.alpha)
        try pair.start(on: pair.alpha)
        let server = try pair.startProgram(
          ["env", "BATON_RUNTIME_DIRECTORY=" + pair.runtime(of: pair.alpha), BatonTests.programs + "/baton-web"],
          on: pair.alpha
        )
        defer { server.end() }
        try pair.wait(for: "the hook's failure") {
          ["api/v1/status", "api/v1/events"].allSatisfy { ask(pair.alpha, $0).body.contains("exited with status 3") }
        }
        #expect(pair.group(on: pair.alpha)?.hooks?.first?.last?.result == "exited with status 3: hunter2")
        for path in ["", "api/v1/status", "api/v1/events", "groups/web/master", "metrics"] {
          let answer = ask(pair.alpha, path)
          #expect(answer.status == 200 && !answer.body.contains("hunter2"), "/\(path)")
        }
      }
    }

    @Test("A client that exceeds a limit is told so, also while it is still sending")
    func limits() throws {
      let script = """
        import http.client, socket
        def status(path='/healthz', **more):
            connection = http.client.HTTPConnection('127.0.0.1', 7113, timeout=5)
            connection.request('GET', path, **more)
            answer = connection.getresponse()
            return answer.status if b'limit of' in answer.read() else 0
        big = 'x' * 4_000_000
        print(status('/' + big), status(headers={'A': big}), status(body=big), status(body=iter([big.encode()])))
        idle = [socket.create_connection(('127.0.0.1', 7113)) for _ in range(520)]
        for client in idle: client.send(b'GET /healthz HTTP/1.1\\r\\n\\r\\n'); client.recv(999)
        print(status())
        """
      try Cluster.inLab { pair in
        let server = try pair.startProgram(
          ["env", "BATON_RUNTIME_DIRECTORY=" + pair.runtime(of: pair.alpha), BatonTests.programs + "/baton-web"],
          on: pair.alpha
        )
        defer { server.end() }
        try pair.wait(for: "the server") { ask(pair.alpha, "healthz").status == 200 }
        let said = try Tool.run(["ip", "netns", "exec", pair.alpha.namespace, "python3", "-c", script])
        #expect(said.split(whereSeparator: \.isWhitespace) == ["431", "431", "413", "413", "503"])
      }
    }

    /// Asks the server on a host; 0 while there is none.
    private func ask(_ host: Host, _ path: String) -> (status: Int, body: String) {
      let script = """
        import http.client
        connection = http.client.HTTPConnection('127.0.0.1', 7113, timeout=1)
        connection.request('GET', '/\(path)')
        answer = connection.getresponse()
        print(answer.status, answer.read().decode())
        """
      let said = (try? Tool.run(["ip", "netns", "exec", host.namespace, "python3", "-c", script])) ?? ""
      let parts = said.split(separator: " ", maxSplits: 1)
      return (parts.first.flatMap { Int($0) } ?? 0, parts.last.map(String.init) ?? "")
    }
  }
}
