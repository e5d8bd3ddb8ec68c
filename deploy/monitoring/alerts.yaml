# Prometheus alerting rules for regdns. Add `rule_files: [alerts.yaml]` to prometheus.yml.
# Page on `critical`; `warning` can wait for working hours. Each `runbook` annotation links to what to do.
groups:
  - name: regdns
    rules:
      - alert: RegdnsDown
        expr: up{job=~".*regdns.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: regdns on {{ $labels.instance }} is down
          description: Prometheus has been unable to scrape the node for two minutes. Save its log and restart it.
          runbook: docs/guides/monitoring.md#regdnsdown

      - alert: RegdnsNotReady
        expr: regdns_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: regdns on {{ $labels.instance }} is not ready
          description: The node is running but should not receive traffic. Its /readyz endpoint lists the reasons.
          runbook: docs/guides/monitoring.md#regdnsnotready

      - alert: RegdnsServfail
        expr: |
          sum by (job, instance) (rate(regdns_dns_responses_total{outcome="servfail"}[5m]))
            > 0.05 * sum by (job, instance) (rate(regdns_dns_responses_total[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: regdns on {{ $labels.instance }} returns SERVFAIL for {{ $value | humanize }} queries/s
          description: More than 5% of the queries that the node resolves itself are failing.
          runbook: docs/guides/monitoring.md#regdnsservfail

      - alert: RegdnsDataFailing
        expr: regdns_data_failing == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: regdns on {{ $labels.instance }} cannot write to its data directory
          description: Writes are refused; heartbeats and DNS still work. Check the disk that holds --data-dir.
          runbook: docs/guides/monitoring.md#regdnsdatafailing

      - alert: RegdnsStoreStale
        expr: regdns_store_stale_seconds > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: regdns on {{ $labels.instance }} lost its store {{ $value | humanizeDuration }} ago
          description: DNS is served from the last known state and writes fail. Check the etcd or Redis store.
          runbook: docs/guides/monitoring.md#regdnsstorestale

      - alert: RegdnsLeasesEnd
        expr: |
          increase(regdns_registry_expirations_total[5m]) > 10
            and increase(regdns_registry_expirations_total[5m]) > 0.2 * max_over_time(regdns_registry_leases[10m])
            # The stored results of dynamic updates expire too. The factor allows for the extrapolation of increase().
            unless increase(regdns_registry_expirations_total[5m])
              <= 10 + 1.25 * max_over_time(regdns_update_replay_entries[10m])
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanize }} entries expired on {{ $labels.instance }} in 5 minutes"
          description: More than 20% of all leases expired. Services are down or cannot reach regdns.
          runbook: docs/guides/monitoring.md#regdnsleasesend

      - alert: RegdnsClock
        expr: abs(regdns_replication_clock_offset_seconds) > 3
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The clock on {{ $labels.instance }} is off by {{ $value | humanizeDuration }}
          description: The node refuses writes when its clock skew exceeds 5 seconds. Check time synchronization.
          runbook: docs/guides/monitoring.md#regdnsclock

      - alert: RegdnsMembersLost
        expr: |
          max_over_time(regdns_gossip_members{state="alive"}[1h]) - regdns_gossip_members{state="alive"} > 0
            and on (job, instance) increase(regdns_gossip_deaths_total[1h]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} has lost {{ $value }} cluster members
          description: The members failed or are unreachable and have not returned. Run `regdns members`.
          runbook: docs/guides/monitoring.md#regdnsmemberslost

      - alert: RegdnsClusterFull
        expr: min by (job) (regdns_gossip_revision_markers_free) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The regdns cluster of job {{ $labels.job }} has reached its limit of 255 nodes
          description: Further nodes have to share a revision marker. Run fewer nodes, or move to `--store etcd`.
          runbook: docs/guides/monitoring.md#regdnsclusterfull

      - alert: RegdnsOrigins
        expr: max by (job) (regdns_replication_origins) > 0.9 * 4096
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The regdns cluster of job {{ $labels.job }} tracks {{ $value }} of at most 4096 origins
          description: Each restart of a node adds an origin. Look for a node that restarts in a loop.
          runbook: docs/guides/monitoring.md#regdnsorigins

      - alert: RegdnsGossipKeys
        expr: sum by (job, instance) (increase(regdns_gossip_decrypt_failures_total[10m])) > 2
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} cannot decrypt gossip
          description: Another node uses a different gossip key or none. The log has its address.
          runbook: docs/guides/monitoring.md#regdnsgossipkeys

      - alert: RegdnsDiverged
        expr: increase(regdns_replication_divergence_total[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: The registry on {{ $labels.instance }} repeatedly diverges from its peers
          description: Each divergence is repaired, but none should occur. Save the logs and report a bug.
          runbook: docs/guides/monitoring.md#regdnsdiverged

      - alert: RegdnsForwardersFail
        expr: |
          rate(regdns_forward_timeouts_total[5m]) + rate(regdns_forward_unreachable_total[5m])
            > 0.5 * rate(regdns_forward_upstream_queries_total[5m])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The upstream DNS servers of {{ $labels.instance }} are not responding
          description: More than half of the upstream queries fail. External names resolve slowly or not at all.
          runbook: docs/guides/monitoring.md#regdnsforwardersfail

      - alert: RegdnsForwardingLoop
        expr: regdns_forward_loops > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: An upstream DNS server of {{ $labels.instance }} forwards queries back to it
          description: "`regdns status` and the log name the upstream. Remove it, or stop it from forwarding to regdns."
          runbook: docs/guides/monitoring.md#regdnsforwardingloop

      - alert: RegdnsSourceLost
        expr: regdns_catalog_connected == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} is disconnected from {{ $labels.source }}
          description: Instances from this source stay registered, but changes are not picked up.
          runbook: docs/guides/monitoring.md#regdnssourcelost

      - alert: RegdnsInstancesCritical
        expr: max by (job) (regdns_health_instances{state="critical"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} instances in {{ $labels.job }} are failing their health checks"
          description: The log lines "instance health changed" and `regdns get` show the failing checks.
          runbook: docs/guides/monitoring.md#regdnsinstancescritical

      - alert: RegdnsHealthStale
        expr: |
          rate(regdns_health_write_failures_total[5m]) > 0
          or histogram_quantile(0.9,
            sum by (job, instance, le) (rate(regdns_check_probe_lateness_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} cannot keep health up to date
          description: Probes start late or their results cannot be stored, so dead instances may still resolve.
          runbook: docs/guides/monitoring.md#regdnshealthstale

      - alert: RegdnsRegistryNearlyFull
        expr: |
          regdns_memory_registry_bytes / regdns_memory_registry_limit_bytes > 0.85
            or regdns_registry_entry_bytes / 2^30 > 0.85
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The registry on {{ $labels.instance }} is {{ $value | humanizePercentage }} full
          description: At 100%, writes that need more memory are rejected. Delete entries or raise --memory-limit.
          runbook: docs/guides/monitoring.md#regdnsregistrynearlyfull

      - alert: RegdnsCertificateEnds
        expr: >-
          regdns_tls_certificate_end_timestamp_seconds - time() < 14 * 86400
          or regdns_dns_tls_certificate_end_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: The TLS certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: Replace the certificate and key files. regdns reloads them automatically.
          runbook: docs/guides/monitoring.md#regdnscertificateends

      - alert: RegdnsZoneSignaturesExpiring
        expr: regdns_zone_signature_end_timestamp_seconds - time() < 3 * 86400
        labels: {severity: warning}
        annotations:
          summary: Signatures of {{ $labels.zone }} on {{ $labels.instance }} expire in {{ $value | humanizeDuration }}
          description: Validating resolvers reject expired signatures. Sign the zone file again; regdns reloads it.
          runbook: docs/guides/monitoring.md#regdnszonesignaturesexpiring

      - alert: RegdnsDropping
        expr: |
          rate(regdns_dns_deferred_refused_total[5m]) + rate(regdns_forward_dropped_total[5m])
            + rate(regdns_dns_tcp_connections_refused_total[5m]) > 0.1
          or rate(regdns_gossip_queue_dropped_total[5m]) + rate(regdns_replication_inbox_dropped_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} is dropping work because a queue is full
          description: The "Rejected and dropped" panel of the Grafana dashboard shows which queue.
          runbook: docs/guides/monitoring.md#regdnsdropping

      - alert: RegdnsSlow
        expr: |
          histogram_quantile(0.99,
            sum by (job, instance, le) (rate(regdns_dns_response_seconds_bucket{source="local"}[5m]))) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: p99 DNS latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}
          description: Local names normally resolve in well under a millisecond. Check CPU and memory pressure.
          runbook: docs/guides/monitoring.md#regdnsslow
