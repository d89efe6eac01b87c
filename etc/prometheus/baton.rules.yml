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
          summary: "batond on {{ $labels.instance }} does not answer"
          description: "The host holds no address and stands by for none. Ask it: systemctl status batond"

      - alert: BatonNoMaster
        expr: max by (cluster, group) (baton_group_master) == 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "nobody holds {{ $labels.group }} of {{ $labels.cluster }}"
          description: "Clients get no answer. Ask any of its hosts: baton why {{ $labels.group }}"

      - alert: BatonTwoMasters
        expr: sum by (cluster, group) (baton_group_master) > 1
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} nodes hold {{ $labels.group }} of {{ $labels.cluster }}"
          description: "They do not hear each other. Look at the paths between them: baton status"

      - alert: BatonHeartbeatsBlocked
        expr: baton_group_heartbeats_blocked == 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not hear the master of {{ $labels.group }}, which still serves the VIP"
          description: "Check firewall, key, cluster name and port on both hosts: baton diagnose"

      - alert: BatonNoStandby
        expr: baton_group_master == 1 and baton_group_standbys == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "nobody could take {{ $labels.group }} of {{ $labels.cluster }} over"
          description: "If {{ $labels.instance }} fails now, clients get no answer. Ask it: baton status {{ $labels.group }}"

      - alert: BatonVoterMissing
        expr: min by (cluster, group) (baton_group_voters) <= max by (cluster, group) (baton_group_majority)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "one more host less, and nobody may answer for {{ $labels.group }} of {{ $labels.cluster }}"
          description: "A master needs a majority. See who does not vote: baton status {{ $labels.group }}"

      - alert: BatonFlapping
        expr: sum by (cluster, group) (increase(baton_group_transitions_total{to="master"}[15m])) > 4
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.group }} of {{ $labels.cluster }} moves again and again"
          description: "Ask why: baton why {{ $labels.group }}"

      - alert: BatonNearFalseAlarm
        expr: baton_peer_longest_silence_ratio > 0.95
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} was nearly given up by {{ $labels.instance }} though it was alive"
          description: "Network or host is slow at times. Ask when: baton events --since 1h --kind near-miss"

      - alert: BatonLate
        expr: increase(baton_lapses_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "batond on {{ $labels.instance }} was late by more than a heartbeat"
          description: "A master that is late loses its groups. Ask when: baton events --since 15m --kind late"

      - alert: BatonPathDown
        expr: baton_path_up == 0 and on (instance, cluster, peer) baton_peer_alive == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "path {{ $labels.path }} from {{ $labels.instance }} to {{ $labels.peer }} is down"
          description: "The nodes hear each other over another path only. Ask which: baton status"

      - alert: BatonConfigurationsDiffer
        expr: baton_peer_configuration_matches == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} and {{ $labels.instance }} have different configurations"
          description: "Copy the right one to both, and run on each: systemctl reload batond"

      - alert: BatonGateMissing
        expr: baton_gate_wanted == 1 and baton_gate_present == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the kernel on {{ $labels.instance }} has no lease gate"
          description: "If the agent there hangs, two hosts may answer. Ask why: baton status"

      - alert: BatonGuardianMissing
        expr: baton_guardian_present == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "no guardian watches batond on {{ $labels.instance }}"
          description: "If the agent there dies, its addresses stay for a while. Ask why: baton events --kind guardian"

      - alert: BatonProbeWarning
        expr: baton_probe_warning == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "probe {{ $labels.probe }} of {{ $labels.group }} on {{ $labels.instance }} will fail soon"
          description: "Often, a certificate ends. Ask what: baton probes {{ $labels.group }}"

      - alert: BatonAddressWarning
        expr: baton_group_warnings > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "something is wrong with the addresses of {{ $labels.group }} on {{ $labels.instance }}"
          description: "Ask what: baton status {{ $labels.group }}"

      - alert: BatonJournalLost
        expr: increase(baton_journal_lost_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot keep its journal"
          description: "The disk is full or read-only. Ask why: baton status"
