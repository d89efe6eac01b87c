// How virtual services read, and what is said of a server that is drained.

import Control
import Testing

@testable import baton

@Suite("Text: virtual services")
struct ServicesTextTests {
  @Test func `a service has a line, and each of its servers another one`() {
    #expect(
      servicesText(Samples.services, on: Canvas()) == """
        SERVICE   SERVER             STATE     WEIGHT  CONNS  NEW/S   IN/S  NOTE
        web/http  192.0.2.10:80/tcp  serving        1     33     12  42 kB  wlc
                  10.0.0.11:80       passing        1     31     12  42 kB
                  10.0.0.12:80       failing        -      -      -      -  connection refused
                  10.0.0.13:80       draining       0      2     12  42 kB  for 10 min more

        """
    )
  }

  @Test func `what is wrong with a service stands beside it`() {
    var report = Samples.services
    report.countersProblem = "read the counters: EPERM"
    report.groups[0].services[0].state = .sorry
    #expect(
      servicesText(report, on: Canvas()).contains("sorry") && servicesText(report, on: Canvas()).contains("EPERM")
    )
    #expect(servicesText(report, on: Canvas()).contains("new connections go to 10.0.0.9:80"))
    report.groups[0].services[0].problem = "ENOENT"
    #expect(servicesText(report, on: Canvas()).contains("ENOENT"))
    report.groups = []
    #expect(servicesText(report, on: Canvas()) == "no virtual services are configured on alpha\n")
  }

  @Test func `a drain says what is left to wait for`() {
    var report = Samples.drain
    let now = Samples.status.time
    #expect(
      serverDrainText(report, at: now) == """
        10.0.0.13:80 of web/http gets no new connections until \(now + .seconds(600)), 10 min from now
        2 connections are open

        """
    )
    report.server.connections = 0
    report.service.state = .desperate
    #expect(serverDrainText(report, at: now).hasSuffix("all its connections have closed\nno other server is healthy\n"))
    report.server.drain = nil
    #expect(serverDrainText(report, at: now) == "10.0.0.13:80 of web/http gets new connections again\n")
    report.unconfirmed = ["beta", "gamma"]
    #expect(serverDrainText(report, at: now).contains("again\nnot confirmed by beta, gamma: "))
    report.stateProblem = "the disk is full"
    #expect(serverDrainText(report, at: now).hasSuffix("\nwarning: this may not survive a restart: the disk is full\n"))
  }
}
