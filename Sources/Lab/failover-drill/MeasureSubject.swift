// The subjects of `failover-drill measure`, and their help.

import ArgumentParser

enum MeasureSubject: String, ExpressibleByArgument, CaseIterable {
  case renewal, probes, flood, scale, quorum, witness, vrrp, connections, drain, memory, routed, hiccups, load

  /// Whether the measurement runs the baseline itself. Any other is repeated with the baseline's programs.
  var runsBaselineItself: Bool { [.renewal, .connections, .hiccups, .load].contains(self) }

  static let help: String = """
    renewal: another program loads and lists a set of 60,000 addresses on the master, which must keep its lease; then the \
    processor time of idle agents, beside another build with --baseline, and beside keepalived at half the interval.

    probes: the processor time and the memory of agents that ask their service a thousand times a second, over HTTP \
    and by TCP handshakes, and of agents that ask nothing.

    flood: both hosts get --rate datagrams a second of each kind: noise, forgeries, heartbeats of another cluster, and \
    recordings. With heartbeats every 10 ms and every 100 ms, with real-time priority and without.

    scale: 1000 groups, 5000 at an interval of at least 500ms, and 10000 addresses in one: until all are up, at rest, for \
    a handover of all, through a flush of the firewall and a reload, and after the master's host has lost power. --groups \
    measures another number.

    quorum: partitions, deaths and planned moves of two hosts with a witness, each --runs times: how long clients have no \
    answer, and whether two hosts ever answer. keepalived goes through the same on two hosts, if it is installed. With \
    --etcd, etcd has the place of the witness. --event selects a case, such as power-off; an unknown name lists them all.

    witness: the processor time and the memory of a witness in one cluster and in fifty.

    vrrp: two hosts of which one runs Baton and the other one keepalived, or FRR's vrrpd if it is installed, in each --form of \
    VRRP: how long clients have no answer and two hosts answer, beside keepalived on both. --event selects a case.

    connections: how soon 1000 waiting clients are reset after a planned move, and after the takeover that follows a \
    power-off, also behind a filter that drops invalid packets, beside keepalived if it is installed. The same for 10000 \
    and 100000, which must grow linearly. Then the processor time at rest and with 10000 connections, beside --baseline \
    or else beside reset-connections: false.

    drain: --moves handovers among three hosts under load, five a second, so that drains overlap. Counts the connections \
    that finished, broke, hung or lost a SYN: with `drain`, without it, and for keepalived if it is installed.

    memory: what each agent's memory grows by in two rounds of --operations handovers, reloads and reports, and during a \
    report over a full journal.

    routed: hosts in different subnets announce an IPv4 and an IPv6 address to BIRD and to FRR, with a hold time of 90 s and \
    no BFD. Each --row is a fault: how long a client behind the router has no answer, how much of that the router itself \
    takes, and whether two hosts ever answer. ExaBGP and FRR go through the power-off in Baton's place. The --fabric \
    has three FRR leaves with their own ASes and a spine: a frozen master and a drained handover, with each `outbid`.

    hiccups: plain files with one `http` probe, beside --baseline. --table, --fault and --setup select from four tables. outages: \
    how long new connections are not served when the master's daemon stalls, its host pauses or its frames are dropped (blip), \
    for 300ms, 1s and 2500ms, beside keepalived; also a pause within `heartbeat.timeout`. connections: how many finish of 70 that \
    were open before the fault and of 20 that are opened during it, and how many hooks run, after 1s of a stall, a blip or a \
    one-way cut (egress, ingress), and after 10s of a full queue; with defaults, restart-hook, when-final and no-preempt, beside \
    keepalived. power: --runs power-offs with defaults and when-final, and with start-hook also beside keepalived. crash: --runs \
    crashes of the service with defaults. --hold injects nothing, counts the hiccups that the load of this machine causes, and \
    shows how the timeout adapts to them.

    load: nginx and HAProxy under traffic, with a plain file that has one `http` probe, beside keepalived with a process check \
    and --baseline. --situation selects a row or one of these families. full: moves, broken and hung connections while the \
    service is at its limit for --duration. full-fails: the time until the VIP moves when the full service is killed, is frozen, \
    or stops accepting while its clients leave. busy: a hang, a full queue on the uplink, a leak of descriptors while all clients \
    stay, and a power failure, below the limit. throughput: requests a second, in --runs turns of --round. cpu: the daemons' \
    processor time with 100000 idle --connections.

    Exit status: 0 everything within its budget, 1 something was not, 2 the measurement could not be made.
    """
}
