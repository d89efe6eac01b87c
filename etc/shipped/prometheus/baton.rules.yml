# Alerts for Prometheus. They need the metrics of every node of a cluster; Docs/Reference/Metrics.md lists them.
#
# Each says what is wrong, and which command on the host tells more. What costs clients their answers is critical, and what would
# cost them the next failover is a warning.

groups:
  - name: baton
    rules:
      - alert: BatonAgentSilent
        expr: baton_up == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "batond on {{ $labels.instance }} is not responding"
          description: "The host is neither master nor standby. Run: systemctl status batond"

      - alert: BatonNoMaster
        expr: max by (cluster, group) (baton_group_master) == 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "group {{ $labels.group }} of {{ $labels.cluster }} has no master"
          description: "The VIPs are down. Run on any node: baton why {{ $labels.group }}"

      - alert: BatonTwoMasters
        expr: sum by (cluster, group) (baton_group_master) > 1
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "split brain: {{ $value }} masters in group {{ $labels.group }} of {{ $labels.cluster }}"
          description: "The masters receive no heartbeats from each other. Check the paths: baton status"

      - alert: BatonTwoPrimaries
        expr: max by (cluster, group) (baton_group_primary_conflict) == 1
        labels: { severity: critical }
        annotations:
          summary: "group {{ $labels.group }} of {{ $labels.cluster }} has two primary databases"
          description: "Both accept writes. Make one a replica: baton status says which is the former primary"

      - alert: BatonHeartbeatsBlocked
        expr: baton_group_heartbeats_blocked == 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} receives no heartbeats from the master of {{ $labels.group }}, which still serves the VIP"
          description: "Check firewall, key, cluster name and port on both hosts: baton diagnose"

      - alert: BatonNoStandby
        expr: baton_group_master == 1 and baton_group_standbys == 0 unless baton_group_replicas > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "group {{ $labels.group }} of {{ $labels.cluster }} has no standby"
          description: "If {{ $labels.instance }} fails now, the VIPs go down. Run there: baton status {{ $labels.group }}"

      - alert: BatonVoterMissing
        expr: min by (cluster, group) (baton_group_voters) <= max by (cluster, group) (baton_group_majority)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "group {{ $labels.group }} of {{ $labels.cluster }} loses quorum if one more voter fails"
          description: "A master needs a majority. Find the missing voter: baton status {{ $labels.group }}"

      # A hiccup that was ridden through is two promotions, the standby's and the old master's, and no move. A standby
      # that was cut off has one. Groups without ride-through lack those counters.
      - alert: BatonFlapping
        expr: >-
          (
            sum by (cluster, group) (increase(baton_group_transitions_total{to="master"}[15m]))
            - sum by (cluster, group) (increase(baton_group_ride_throughs_total{outcome="returned"}[15m]))
            - sum by (cluster, group) (increase(baton_group_ride_throughs_total{outcome=~"returned|cut-off"}[15m]))
            or sum by (cluster, group) (increase(baton_group_transitions_total{to="master"}[15m]))
          ) > 4
          unless on (cluster, group) baton_anycast_nodes
        labels: { severity: warning }
        annotations:
          summary: "group {{ $labels.group }} of {{ $labels.cluster }} is flapping"
          description: "Run: baton why {{ $labels.group }}"

      - alert: BatonMoveWaits
        expr: max by (cluster, group, to) (baton_group_move_pending{cause!="failback"})
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "the move of group {{ $labels.group }} of {{ $labels.cluster }} to {{ $labels.to }} waits for the operator"
          description: "It has no master, or an unfit one. To move it, run: baton handover {{ $labels.group }} --to {{ $labels.to }}"

      - alert: BatonBGPSessionDown
        expr: baton_bgp_session_up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the BGP session of {{ $labels.instance }} with {{ $labels.router }} is down"
          description: "Run there for the cause: baton status"

      - alert: BatonBGPSessionFlapping
        expr: increase(baton_bgp_session_establishments_total[15m]) > 4
        labels: { severity: warning }
        annotations:
          summary: "the BGP session of {{ $labels.instance }} with {{ $labels.router }} is flapping"
          description: "Run there: baton events --since 15m --kind bgp"

      - alert: BatonNotAnnounced
        expr: >-
          max by (cluster, group) (baton_group_addresses_announced) < max by (cluster, group) (baton_group_addresses_present)
          and on (cluster, group) max by (cluster, group) (baton_group_has_master) == 1
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "VIPs of group {{ $labels.group }} of {{ $labels.cluster }} are announced to no router"
          description: "Clients cannot reach them. Run on a node that holds them: baton status {{ $labels.group }}"

      - alert: BatonCloudElsewhere
        expr: baton_provider_in_place == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "the cloud does not point at {{ $labels.instance }}, the master of {{ $labels.group }}"
          description: "Clients may not reach it. Run there: baton status {{ $labels.group }}"

      - alert: BatonProviderFailing
        expr: baton_provider_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "the provider of {{ $labels.group }} fails on {{ $labels.instance }}"
          description: "The cloud may not follow a failover. Run there: baton status {{ $labels.group }}"

      - alert: BatonCloudContested
        expr: increase(baton_provider_repairs_total[15m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "something keeps moving {{ $labels.group }} away from {{ $labels.instance }} in the cloud"
          description: "Run there: baton events --since 15m --kind provider"

      - alert: BatonAnycastDown
        expr: max by (cluster, group) (baton_anycast_nodes) == 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "no node serves anycast group {{ $labels.group }} of {{ $labels.cluster }}"
          description: "The VIPs are down. Run on any node: baton status {{ $labels.group }}"

      - alert: BatonAnycastNodeOut
        expr: baton_anycast_serving == 0 unless on (instance, cluster) baton_maintenance == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not serve anycast group {{ $labels.group }}"
          description: "The other nodes carry its share. Run there: baton why {{ $labels.group }}"

      - alert: BatonAnycastFlapping
        expr: >-
          sum by (cluster, group, instance) (increase(baton_group_transitions_total{to="master"}[15m])) > 4
          and on (cluster, group) baton_anycast_nodes
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps leaving and joining anycast group {{ $labels.group }}"
          description: "Each time the routers spread clients anew. Run there: baton why {{ $labels.group }}"

      - alert: BatonNearFalseAlarm
        expr: baton_peer_longest_silence_ratio > 0.95
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} was nearly declared dead by {{ $labels.instance }} while alive"
          description: "The network or the host has latency spikes. Run: baton events --since 1h --kind near-miss"

      - alert: BatonLate
        expr: increase(baton_lapses_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "batond on {{ $labels.instance }} stalled for more than a heartbeat interval"
          description: "A stalled master loses its groups. Run: baton events --since 15m --kind late"

      - alert: BatonPathDown
        expr: baton_path_up == 0 and on (instance, cluster, peer) baton_peer_alive == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "path {{ $labels.path }} from {{ $labels.instance }} to {{ $labels.peer }} is down"
          description: "Heartbeats still arrive on another path. Run: baton status"

      - alert: BatonConfigurationsDiffer
        expr: baton_peer_configuration_matches == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} and {{ $labels.instance }} have different configurations"
          description: "Copy the correct file to both, and run on each: systemctl reload batond"

      - alert: BatonConfigurationNotInForce
        expr: baton_configuration_unapplied == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "the configuration or key file on {{ $labels.instance }} is not in force ({{ $labels.cause }})"
          description: "The next restart would load it. Run there: baton reload --check"

      - alert: BatonGateMissing
        expr: baton_gate_wanted == 1 and baton_gate_present == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the gate (self-fencing in nf_tables) is unavailable on {{ $labels.instance }}"
          description: "A hung agent there can cause split brain. Run: baton status"

      - alert: BatonGuardianMissing
        expr: baton_guardian_present == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the guardian (watchdog process) is not running on {{ $labels.instance }}"
          description: "If the agent there dies, its VIPs stay until their lifetime expires. Run: baton events --kind guardian"

      # A service at its limit lets some attempts in, so the metric need not stay at 1.
      - alert: BatonServiceFull
        expr: avg_over_time(baton_probe_full[5m]) > 0.2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "the service of {{ $labels.group }} on {{ $labels.instance }} is full"
          description: "It turns new clients away, so raise its connection limit. Run there: baton status {{ $labels.group }}"

      - alert: BatonProbeWarning
        expr: baton_probe_warning == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "probe {{ $labels.probe }} of {{ $labels.group }} on {{ $labels.instance }} will fail soon"
          description: "Usually a certificate is about to expire. Run: baton probes {{ $labels.group }}"

      - alert: BatonAddressWarning
        expr: baton_group_warnings > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "group {{ $labels.group }} has a VIP problem on {{ $labels.instance }}"
          description: "Run: baton status {{ $labels.group }}"

      - alert: BatonHookFailed
        expr: baton_hook_failed == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "hook {{ $labels.hook }} of {{ $labels.group }} has failed on {{ $labels.instance }}"
          description: "Run there: baton status {{ $labels.group }}"

      - alert: BatonJournalLost
        expr: increase(baton_journal_lost_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write its journal"
          description: "The disk is full or read-only. Run: baton status"
