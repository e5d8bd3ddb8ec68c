# Alerts for regdns: `rule_files: [alerts.yaml]` in prometheus.yml. `critical` is worth waking somebody, `warning` can
# wait until morning. What each means and what to do: docs/guides/monitoring.md, at the heading that `runbook` names.
groups:
  - name: regdns
    rules:
      - alert: RegdnsDown
        expr: up{job=~".*regdns.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: regdns at {{ $labels.instance }} is gone or hangs
          description: It has not answered /metrics for two minutes. Restart it, and keep its log.
          runbook: docs/guides/monitoring.md#regdnsdown

      - alert: RegdnsNotReady
        expr: regdns_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: regdns at {{ $labels.instance }} is not ready
          description: It runs and should get no traffic. /readyz of the node gives the reasons.
          runbook: docs/guides/monitoring.md#regdnsnotready

      - alert: RegdnsServfail
        expr: |
          sum by (job, instance) (rate(regdns_dns_responses_total{outcome="servfail"}[5m]))
            > 0.05 * sum by (job, instance) (rate(regdns_dns_responses_total[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: regdns at {{ $labels.instance }} answers {{ $value | humanize }} questions a second with SERVFAIL
          description: More than one in twenty questions that it should answer itself fails.
          runbook: docs/guides/monitoring.md#regdnsservfail

      - alert: RegdnsDataFailing
        expr: regdns_data_failing == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The disk of regdns at {{ $labels.instance }} takes no writes
          description: Registrations are refused, heartbeats and the DNS go on. Look at the disk of --data-dir.
          runbook: docs/guides/monitoring.md#regdnsdatafailing

      - alert: RegdnsStoreStale
        expr: regdns_store_stale_seconds > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: regdns at {{ $labels.instance }} has lost its store {{ $value | humanizeDuration }} ago
          description: The DNS answers from the last copy, writes fail. Look at the etcd cluster or Redis of --store.
          runbook: docs/guides/monitoring.md#regdnsstorestale

      - alert: RegdnsLeasesEnd
        expr: |
          increase(regdns_registry_expirations_total[5m]) > 10
            and increase(regdns_registry_expirations_total[5m]) > 0.2 * max_over_time(regdns_registry_leases[10m])
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanize }} registrations of regdns at {{ $labels.instance }} have ended within 5 minutes"
          description: A fifth of all leases ran out without a heartbeat. Services are down, or cannot reach regdns.
          runbook: docs/guides/monitoring.md#regdnsleasesend

      - alert: RegdnsClock
        expr: abs(regdns_replication_clock_offset_seconds) > 3
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The clock of regdns at {{ $labels.instance }} is {{ $value | humanizeDuration }} off
          description: From 5 seconds on the node refuses writes. Look at its time service.
          runbook: docs/guides/monitoring.md#regdnsclock

      - alert: RegdnsMembersLost
        expr: |
          max_over_time(regdns_gossip_members{state="alive"}[1h]) - regdns_gossip_members{state="alive"} > 0
            and on (job, instance) increase(regdns_gossip_deaths_total[1h]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: regdns at {{ $labels.instance }} misses {{ $value }} members of its cluster
          description: They died or cannot be reached, and have not come back. `regdns members` names them.
          runbook: docs/guides/monitoring.md#regdnsmemberslost

      - alert: RegdnsGossipKeys
        expr: sum by (job, instance) (increase(regdns_gossip_decrypt_failures_total[10m])) > 2
        labels: {severity: warning}
        annotations:
          summary: regdns at {{ $labels.instance }} cannot read gossip
          description: Somebody gossips with a key that this node does not have, or without one.
          runbook: docs/guides/monitoring.md#regdnsgossipkeys

      - alert: RegdnsDiverged
        expr: increase(regdns_replication_divergence_total[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: The registry of regdns at {{ $labels.instance }} keeps differing from the others'
          description: Each difference is mended, but there should be none. Keep the logs of the nodes.
          runbook: docs/guides/monitoring.md#regdnsdiverged

      - alert: RegdnsForwardersFail
        expr: |
          rate(regdns_forward_timeouts_total[5m]) + rate(regdns_forward_unreachable_total[5m])
            > 0.5 * rate(regdns_forward_upstream_queries_total[5m])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The forwarders of regdns at {{ $labels.instance }} do not answer
          description: More than half of the queries to them fail. Names of others are answered late or not at all.
          runbook: docs/guides/monitoring.md#regdnsforwardersfail

      - alert: RegdnsSourceLost
        expr: regdns_catalog_connected == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: regdns at {{ $labels.instance }} cannot follow {{ $labels.source }}
          description: What the source brought stays as it was; what changes there is not seen.
          runbook: docs/guides/monitoring.md#regdnssourcelost

      - alert: RegdnsCertificateEnds
        expr: regdns_tls_certificate_end_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: The certificate of regdns at {{ $labels.instance }} ends in {{ $value | humanizeDuration }}
          description: Then clients refuse the HTTP and the etcd port. Files that are replaced are read by themselves.
          runbook: docs/guides/monitoring.md#regdnscertificateends

      - alert: RegdnsDropping
        expr: |
          rate(regdns_dns_deferred_refused_total[5m]) + rate(regdns_forward_dropped_total[5m])
            + rate(regdns_dns_tcp_connections_refused_total[5m]) > 0.1
          or rate(regdns_gossip_queue_dropped_total[5m]) + rate(regdns_replication_inbox_dropped_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: regdns at {{ $labels.instance }} leaves work undone, as its queues are full
          description: The panel "Refused and dropped" of the dashboard says which.
          runbook: docs/guides/monitoring.md#regdnsdropping

      - alert: RegdnsSlow
        expr: |
          histogram_quantile(0.99,
            sum by (job, instance, le) (rate(regdns_dns_response_seconds_bucket{source="local"}[5m]))) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: regdns at {{ $labels.instance }} takes {{ $value | humanizeDuration }} for its own names
          description: One answer in a hundred takes longer than that; it should be far below a millisecond.
          runbook: docs/guides/monitoring.md#regdnsslow
