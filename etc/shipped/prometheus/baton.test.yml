# What each alert needs to fire, and what it does not fire for: promtool test rules etc/shipped/prometheus/baton.test.yml

rule_files: [baton.rules.yml]
evaluation_interval: 5s

tests:
  - name: a healthy pair, a planned move and one lost heartbeat disturb nobody
    interval: 5s
    input_series:
      - { series: 'baton_up{instance="alpha"}', values: "1x240" }
      - { series: 'baton_up{instance="beta"}', values: "1x240" }
      # The scrape between the two hosts' turns finds nobody, and the next one both.
      - { series: 'baton_group_master{cluster="shop",group="web",instance="alpha"}', values: "1x60 0x180" }
      - { series: 'baton_group_master{cluster="shop",group="web",instance="beta"}', values: "0x61 1x179" }
      - { series: 'baton_group_standbys{cluster="shop",group="web",instance="alpha"}', values: "1x240" }
      - { series: 'baton_group_standbys{cluster="shop",group="web",instance="beta"}', values: "1x240" }
      - { series: 'baton_group_transitions_total{cluster="shop",group="web",instance="beta",to="master",reason="handed over to it"}', values: "0x60 1x180" }
      - { series: 'baton_peer_longest_silence_ratio{cluster="shop",instance="alpha",peer="beta"}', values: "0.83x240" }
      - { series: 'baton_lapses_total{cluster="shop",instance="alpha"}', values: "0x240" }
      # A gate that nobody wants is none that is missing.
      - { series: 'baton_gate_wanted{cluster="shop",instance="alpha"}', values: "0x240" }
      - { series: 'baton_gate_present{cluster="shop",instance="alpha"}', values: "0x240" }
    alert_rule_test:
      - { eval_time: 6m, alertname: BatonNoMaster }
      - { eval_time: 6m, alertname: BatonTwoMasters }
      - { eval_time: 20m, alertname: BatonNoStandby }
      - { eval_time: 6m, alertname: BatonFlapping }
      - { eval_time: 6m, alertname: BatonNearFalseAlarm }
      - { eval_time: 6m, alertname: BatonLate }
      - { eval_time: 6m, alertname: BatonGateMissing }
      - { eval_time: 6m, alertname: BatonAgentSilent }

  - name: two primaries are one alert
    interval: 5s
    input_series:
      - { series: 'baton_group_primary_conflict{cluster="shop",group="db",instance="alpha"}', values: "0x12 1x24" }
      - { series: 'baton_group_primary_conflict{cluster="shop",group="db",instance="beta"}', values: "0x12 1x24" }
    alert_rule_test:
      - { eval_time: 50s, alertname: BatonTwoPrimaries }
      - eval_time: 2m
        alertname: BatonTwoPrimaries
        exp_alerts:
          - exp_labels: { severity: critical, cluster: shop, group: db }
            exp_annotations:
              summary: "group db of shop has two primary databases"
              description: "Both accept writes. Make one a replica: baton status says which is the former primary"

  - name: a firewall blocks the heartbeats
    interval: 5s
    input_series:
      - { series: 'baton_group_heartbeats_blocked{cluster="shop",group="web",instance="beta"}', values: "0x12 1x24" }
    alert_rule_test:
      - { eval_time: 70s, alertname: BatonHeartbeatsBlocked }
      - eval_time: 2m
        alertname: BatonHeartbeatsBlocked
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, group: web, instance: beta }
            exp_annotations:
              summary: "beta receives no heartbeats from the master of web, which still serves the VIP"
              description: "Check firewall, key, cluster name and port on both hosts: baton diagnose"

  - name: groups of the same name in two clusters are two groups
    interval: 5s
    input_series:
      - { series: 'baton_group_master{cluster="shop",group="web",instance="alpha"}', values: "1x60" }
      - { series: 'baton_group_master{cluster="mail",group="web",instance="gamma"}', values: "1x60" }
      - { series: 'baton_group_master{cluster="wiki",group="web",instance="delta"}', values: "0x60" }
    alert_rule_test:
      - { eval_time: 2m, alertname: BatonTwoMasters }
      - eval_time: 2m
        alertname: BatonNoMaster
        exp_alerts:
          - exp_labels: { severity: critical, cluster: wiki, group: web }
            exp_annotations:
              summary: "group web of wiki has no master"
              description: "The VIPs are down. Run on any node: baton why web"

  - name: the master's agent dies, and the other host takes over with nobody behind it
    interval: 5s
    input_series:
      - { series: 'baton_up{instance="alpha"}', values: "1x12 0x120" }
      - { series: 'baton_up{instance="beta"}', values: "1x132" }
      - { series: 'baton_group_master{cluster="shop",group="web",instance="alpha"}', values: "1x12 stale" }
      - { series: 'baton_group_master{cluster="shop",group="web",instance="beta"}', values: "0x12 1x120" }
      - { series: 'baton_group_standbys{cluster="shop",group="web",instance="beta"}', values: "1x12 0x120" }
    alert_rule_test:
      - { eval_time: 70s, alertname: BatonAgentSilent }
      - eval_time: 3m
        alertname: BatonAgentSilent
        exp_alerts:
          - exp_labels: { severity: warning, instance: alpha }
            exp_annotations:
              summary: "batond on alpha is not responding"
              description: "The host is neither master nor standby. Run: systemctl status batond"
      - { eval_time: 3m, alertname: BatonNoMaster }
      - { eval_time: 3m, alertname: BatonNoStandby }
      - eval_time: 8m
        alertname: BatonNoStandby
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, group: web, instance: beta }
            exp_annotations:
              summary: "group web of shop has no standby"
              description: "If beta fails now, the VIPs go down. Run there: baton status web"

  - name: the hosts do not hear each other
    interval: 5s
    input_series:
      - { series: 'baton_group_master{cluster="shop",group="web",instance="alpha"}', values: "1x24" }
      - { series: 'baton_group_master{cluster="shop",group="web",instance="beta"}', values: "0x12 1x12" }
    alert_rule_test:
      - eval_time: 90s
        alertname: BatonTwoMasters
        exp_alerts:
          - exp_labels: { severity: critical, cluster: shop, group: web }
            exp_annotations:
              summary: "split brain: 2 masters in group web of shop"
              description: "The masters receive no heartbeats from each other. Check the paths: baton status"

  - name: hiccups that are ridden through are no flapping, and hide none
    interval: 1m
    input_series:
      - { series: 'baton_group_transitions_total{cluster="shop",group="web",instance="alpha",to="master",reason="handed over to it"}', values: "0+1x20" }
      - { series: 'baton_group_transitions_total{cluster="shop",group="web",instance="beta",to="master",reason="master dead"}', values: "0+2x20" }
      - { series: 'baton_group_ride_throughs_total{cluster="shop",group="web",instance="beta",outcome="cut-off"}', values: "0+1x20" }
      - { series: 'baton_group_ride_throughs_total{cluster="shop",group="web",instance="beta",outcome="returned"}', values: "0+1x20" }
      - { series: 'baton_group_transitions_total{cluster="shop",group="mail",instance="alpha",to="master",reason="handed over to it"}', values: "0+2x20" }
      - { series: 'baton_group_transitions_total{cluster="shop",group="mail",instance="beta",to="master",reason="master dead"}', values: "0+2x20" }
      - { series: 'baton_group_ride_throughs_total{cluster="shop",group="mail",instance="beta",outcome="returned"}', values: "0+1x20" }
    alert_rule_test:
      - { eval_time: 18m, alertname: BatonFlapping, exp_alerts: [{ exp_labels: { severity: warning, cluster: shop, group: mail }, exp_annotations: { summary: "group mail of shop is flapping", description: "Run: baton why mail" } }] }

  - name: a group moves again and again, and its hosts are slow
    interval: 5s
    input_series:
      - { series: 'baton_group_transitions_total{cluster="shop",group="web",instance="alpha",to="master",reason="master dead"}', values: "0+1x120" }
      - { series: 'baton_peer_longest_silence_ratio{cluster="shop",instance="alpha",peer="beta"}', values: "0.97x120" }
      - { series: 'baton_lapses_total{cluster="shop",instance="beta"}', values: "0x60 3x60" }
    alert_rule_test:
      - eval_time: 8m
        alertname: BatonFlapping
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, group: web }
            exp_annotations:
              summary: "group web of shop is flapping"
              description: "Run: baton why web"
      - eval_time: 8m
        alertname: BatonNearFalseAlarm
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, instance: alpha, peer: beta }
            exp_annotations:
              summary: "beta was nearly declared dead by alpha while alive"
              description: "The network or the host has latency spikes. Run: baton events --since 1h --kind near-miss"
      - eval_time: 8m
        alertname: BatonLate
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, instance: beta }
            exp_annotations:
              summary: "batond on beta stalled for more than a heartbeat interval"
              description: "A stalled master loses its groups. Run: baton events --since 15m --kind late"

  - name: what would cost the next failover
    interval: 5s
    input_series:
      - { series: 'baton_path_up{cluster="shop",instance="alpha",peer="beta",path="1"}', values: "1x400" }
      - { series: 'baton_path_up{cluster="shop",instance="alpha",peer="beta",path="2"}', values: "0x400" }
      - { series: 'baton_path_up{cluster="shop",instance="alpha",peer="gamma",path="1"}', values: "0x400" }
      - { series: 'baton_peer_alive{cluster="shop",instance="alpha",peer="beta"}', values: "1x400" }
      - { series: 'baton_peer_alive{cluster="shop",instance="alpha",peer="gamma"}', values: "0x400" }
      - { series: 'baton_peer_configuration_matches{cluster="shop",instance="alpha",peer="beta"}', values: "0x400" }
      - { series: 'baton_gate_wanted{cluster="shop",instance="alpha"}', values: "1x400" }
      - { series: 'baton_gate_present{cluster="shop",instance="alpha"}', values: "0x400" }
      - { series: 'baton_guardian_present{cluster="shop",instance="alpha"}', values: "0x400" }
      - { series: 'baton_group_warnings{cluster="shop",group="web",instance="alpha"}', values: "1x400" }
      - { series: 'baton_journal_lost_total{cluster="shop",instance="alpha"}', values: "0+1x400" }
    alert_rule_test:
      - eval_time: 20m
        alertname: BatonPathDown
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, instance: alpha, peer: beta, path: "2" }
            exp_annotations:
              summary: "path 2 from alpha to beta is down"
              description: "Heartbeats still arrive on another path. Run: baton status"
      - eval_time: 20m
        alertname: BatonConfigurationsDiffer
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, instance: alpha, peer: beta }
            exp_annotations:
              summary: "beta and alpha have different configurations"
              description: "Copy the correct file to both, and run on each: systemctl reload batond"
      - eval_time: 20m
        alertname: BatonGateMissing
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, instance: alpha }
            exp_annotations:
              summary: "the gate (self-fencing in nf_tables) is unavailable on alpha"
              description: "A hung agent there can cause split brain. Run: baton status"
      - eval_time: 20m
        alertname: BatonGuardianMissing
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, instance: alpha }
            exp_annotations:
              summary: "the guardian (watchdog process) is not running on alpha"
              description: "If the agent there dies, its VIPs stay until their lifetime expires. Run: baton events --kind guardian"
      - eval_time: 20m
        alertname: BatonAddressWarning
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, group: web, instance: alpha }
            exp_annotations:
              summary: "group web has a VIP problem on alpha"
              description: "Run: baton status web"
      - eval_time: 20m
        alertname: BatonJournalLost
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, instance: alpha }
            exp_annotations:
              summary: "alpha cannot write its journal"
              description: "The disk is full or read-only. Run: baton status"

  - name: a certificate ends soon
    interval: 1m
    input_series:
      - { series: 'baton_probe_warning{cluster="shop",group="web",instance="alpha",probe="https"}', values: "1x120" }
    alert_rule_test:
      - eval_time: 2h
        alertname: BatonProbeWarning
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, group: web, instance: alpha, probe: https }
            exp_annotations:
              summary: "probe https of web on alpha will fail soon"
              description: "Usually a certificate is about to expire. Run: baton probes web"

  - name: a hook has failed, and another one has succeeded soon after
    interval: 5s
    input_series:
      - { series: 'baton_hook_failed{cluster="shop",group="web",instance="alpha",hook="master"}', values: "1x60" }
      - { series: 'baton_hook_failed{cluster="shop",group="web",instance="beta",hook="backup"}', values: "0x20 1x4 0x34" }
    alert_rule_test:
      - eval_time: 2m
        alertname: BatonHookFailed
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, group: web, instance: alpha, hook: master }
            exp_annotations:
              summary: "hook master of web has failed on alpha"
              description: "Run there: baton status web"

  - name: a witness is lost, and nobody notices it by a failure
    interval: 5s
    input_series:
      - { series: 'baton_group_voters{cluster="shop",group="web",instance="alpha"}', values: "3x12 2x60" }
      - { series: 'baton_group_voters{cluster="shop",group="web",instance="beta"}', values: "3x12 2x60" }
      - { series: 'baton_group_majority{cluster="shop",group="web",instance="alpha"}', values: "2x72" }
      - { series: 'baton_group_majority{cluster="shop",group="web",instance="beta"}', values: "2x72" }
    alert_rule_test:
      - { eval_time: 55s, alertname: BatonVoterMissing }
      - eval_time: 4m
        alertname: BatonVoterMissing
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, group: web }
            exp_annotations:
              summary: "group web of shop loses quorum if one more voter fails"
              description: "A master needs a majority. Find the missing voter: baton status web"

  - name: a refused file stays on the disk, and one that is reloaded soon does not matter
    interval: 1m
    input_series:
      - { series: 'baton_configuration_unapplied{cluster="shop",instance="alpha",cause="unsafe"}', values: "0x2 1x20" }
      - { series: 'baton_configuration_unapplied{cluster="shop",instance="beta",cause="notReloaded"}', values: "1x5 0x17" }
    alert_rule_test:
      - { eval_time: 5m, alertname: BatonConfigurationNotInForce }
      - eval_time: 15m
        alertname: BatonConfigurationNotInForce
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, instance: alpha, cause: unsafe }
            exp_annotations:
              summary: "the configuration or key file on alpha is not in force (unsafe)"
              description: "The next restart would load it. Run there: baton reload --check"

  - name: anycast nodes restart in turn, one stays out, one is in maintenance, and at last none serves
    interval: 5s
    input_series:
      - { series: 'baton_anycast_nodes{cluster="shop",group="dns",instance="alpha"}', values: "3x12 1x108 0x24" }
      - { series: 'baton_anycast_serving{cluster="shop",group="dns",instance="alpha"}', values: "1x121 0x24" }
      - { series: 'baton_anycast_serving{cluster="shop",group="dns",instance="beta"}', values: "1x12 0x132" }
      - { series: 'baton_anycast_serving{cluster="shop",group="dns",instance="gamma"}', values: "1x12 0x132" }
      - { series: 'baton_maintenance{cluster="shop",instance="gamma"}', values: "0x12 1x132" }
      - { series: 'baton_group_transitions_total{cluster="shop",group="dns",instance="alpha",to="master"}', values: "0x4 2x140" }
      - { series: 'baton_group_transitions_total{cluster="shop",group="dns",instance="beta",to="master"}', values: "0x4 2x140" }
      - { series: 'baton_group_transitions_total{cluster="shop",group="dns",instance="gamma",to="master"}', values: "0x4 2x140" }
    alert_rule_test:
      - { eval_time: 8m, alertname: BatonFlapping }
      - { eval_time: 8m, alertname: BatonAnycastFlapping }
      - { eval_time: 8m, alertname: BatonAnycastDown }
      - eval_time: 8m
        alertname: BatonAnycastNodeOut
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, group: dns, instance: beta }
            exp_annotations:
              summary: "beta does not serve anycast group dns"
              description: "The other nodes carry its share. Run there: baton why dns"
      - eval_time: 11m
        alertname: BatonAnycastDown
        exp_alerts:
          - exp_labels: { severity: critical, cluster: shop, group: dns }
            exp_annotations:
              summary: "no node serves anycast group dns of shop"
              description: "The VIPs are down. Run on any node: baton status dns"

  - name: an anycast node and its session come and go
    interval: 5s
    input_series:
      - { series: 'baton_anycast_nodes{cluster="shop",group="dns",instance="alpha"}', values: "2x60" }
      - { series: 'baton_group_transitions_total{cluster="shop",group="dns",instance="alpha",to="master"}', values: "0+1x60" }
      - { series: 'baton_bgp_session_establishments_total{cluster="shop",instance="alpha",router="192.0.2.1"}', values: "0+1x60" }
    alert_rule_test:
      - eval_time: 2m
        alertname: BatonAnycastFlapping
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, group: dns, instance: alpha }
            exp_annotations:
              summary: "alpha keeps leaving and joining anycast group dns"
              description: "Each time the routers spread clients anew. Run there: baton why dns"
      - eval_time: 2m
        alertname: BatonBGPSessionFlapping
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, instance: alpha, router: 192.0.2.1 }
            exp_annotations:
              summary: "the BGP session of alpha with 192.0.2.1 is flapping"
              description: "Run there: baton events --since 15m --kind bgp"

  - name: the master loses its only router
    interval: 5s
    input_series:
      - { series: 'baton_bgp_session_up{cluster="shop",instance="alpha",router="192.0.2.1"}', values: "1x12 0x48" }
      - { series: 'baton_group_addresses_announced{cluster="shop",group="web",instance="alpha"}', values: "1x12 0x48" }
      - { series: 'baton_group_addresses_announced{cluster="shop",group="web",instance="beta"}', values: "0x60" }
      - { series: 'baton_group_addresses_present{cluster="shop",group="web",instance="alpha"}', values: "1x60" }
      - { series: 'baton_group_has_master{cluster="shop",group="web",instance="alpha"}', values: "1x60" }
    alert_rule_test:
      - { eval_time: 1m, alertname: BatonNotAnnounced }
      - { eval_time: 1m, alertname: BatonBGPSessionDown }
      - eval_time: 3m
        alertname: BatonBGPSessionDown
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, instance: alpha, router: 192.0.2.1 }
            exp_annotations:
              summary: "the BGP session of alpha with 192.0.2.1 is down"
              description: "Run there for the cause: baton status"
      - eval_time: 3m
        alertname: BatonNotAnnounced
        exp_alerts:
          - exp_labels: { severity: critical, cluster: shop, group: web }
            exp_annotations:
              summary: "VIPs of group web of shop are announced to no router"
              description: "Clients cannot reach them. Run on a node that holds them: baton status web"

  - name: the cloud points elsewhere, and repairs do not help
    interval: 5s
    input_series:
      - { series: 'baton_provider_in_place{cluster="shop",group="web",instance="alpha"}', values: "1x12 0x96" }
      - { series: 'baton_provider_failing{cluster="shop",group="web",instance="alpha"}', values: "0x12 1x96" }
      - { series: 'baton_provider_repairs_total{cluster="shop",group="web",instance="alpha"}', values: "0x12 1+1x8 9x87" }
    alert_rule_test:
      - { eval_time: 1m, alertname: BatonCloudElsewhere }
      - eval_time: 3m
        alertname: BatonCloudElsewhere
        exp_alerts:
          - exp_labels: { severity: critical, cluster: shop, group: web, instance: alpha }
            exp_annotations:
              summary: "the cloud does not point at alpha, the master of web"
              description: "Clients may not reach it. Run there: baton status web"
      - { eval_time: 1m, alertname: BatonProviderFailing }
      - eval_time: 8m
        alertname: BatonProviderFailing
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, group: web, instance: alpha }
            exp_annotations:
              summary: "the provider of web fails on alpha"
              description: "The cloud may not follow a failover. Run there: baton status web"
      - { eval_time: 1m, alertname: BatonCloudContested }
      - eval_time: 3m
        alertname: BatonCloudContested
        exp_alerts:
          - exp_labels: { severity: warning, cluster: shop, group: web, instance: alpha }
            exp_annotations:
              summary: "something keeps moving web away from alpha in the cloud"
              description: "Run there: baton events --since 15m --kind provider"

  - name: a move waits for the operator, and a failback may
    interval: 5s
    input_series:
      - { series: 'baton_group_move_pending{cluster="shop",group="db",instance="gamma",to="gamma",cause="no-master"}', values: "1x60" }
      - { series: 'baton_group_move_pending{cluster="shop",group="db",instance="witness",to="gamma",cause="no-master"}', values: "1x60" }
      - { series: 'baton_group_move_pending{cluster="shop",group="web",instance="gamma",to="gamma",cause="failback"}', values: "1x60" }
    alert_rule_test:
      - eval_time: 1m
        alertname: BatonMoveWaits
        exp_alerts:
          - exp_labels: { severity: critical, cluster: shop, group: db, to: gamma }
            exp_annotations:
              summary: "the move of group db of shop to gamma waits for the operator"
              description: "It has no master, or an unfit one. To move it, run: baton handover db --to gamma"

  - name: a service that is full time and again, but not one that was full once
    interval: 30s
    input_series:
      - { series: 'baton_probe_full{cluster="shop",group="web",instance="alpha",probe="http"}', values: "0x10 1 0 1 1 0 1 0 1 0x20" }
      - { series: 'baton_probe_full{cluster="shop",group="mail",instance="alpha",probe="smtp"}', values: "0x10 1 0x27" }
    alert_rule_test:
      - { eval_time: 6m, alertname: BatonServiceFull }
      - eval_time: 9m
        alertname: BatonServiceFull
        exp_alerts:
          - exp_labels: { severity: critical, cluster: shop, group: web, instance: alpha, probe: http }
            exp_annotations:
              summary: "the service of web on alpha is full"
              description: "It turns new clients away, so raise its connection limit. Run there: baton status web"
      - { eval_time: 15m, alertname: BatonServiceFull }
