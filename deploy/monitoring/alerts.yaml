# Prometheus alerting rules for regdns. Add `rule_files: [alerts.yaml]` to prometheus.yml.
# Page on `critical`; `warning` can wait for working hours. Each `description` annotation explains what to do.
# After a change, run `make generate`, which generates docs/reference/alerts.md from this file.
groups:
  - name: regdns
    rules:
      - alert: RegdnsDown
        expr: up{job=~".*regdns.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: regdns on {{ $labels.instance }} is down
          description: >-
            Prometheus cannot scrape the node: the process has exited, hangs, or is unreachable. Save the log and
            restart the node. It recovers its registrations from `--data-dir` or from its peers. Without either, clients
            have to register again.
          runbook: docs/reference/alerts.md#regdnsdown

      - alert: RegdnsNotReady
        expr: regdns_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: regdns on {{ $labels.instance }} is not ready
          description: >-
            The node is running but should not receive traffic. `regdns status` and `/readyz` list the reasons. The
            usual causes are an external store that the node has never reached, fewer peers than `--min-peers`,
            replicated data that exceeds `--memory-limit`, and a component that hangs.
          runbook: docs/reference/alerts.md#regdnsnotready

      - alert: RegdnsServfail
        expr: |
          sum by (job, instance) (rate(regdns_dns_responses_total{outcome="servfail"}[5m]))
            > 0.05 * sum by (job, instance) (rate(regdns_dns_responses_total[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: regdns on {{ $labels.instance }} returns SERVFAIL for {{ $value | humanize }} queries/s
          description: >-
            More than 5% of the queries that the node resolves itself get SERVFAIL. Look for a zone file that failed to
            load in `regdns status`, and run `regdns lookup NAME --explain` for a failing name.
          runbook: docs/reference/alerts.md#regdnsservfail

      - alert: RegdnsServiceDown
        expr: min by (job, namespace, service) (regdns_registry_service_healthy_instances) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.service }} in the namespace {{ $labels.namespace }} has no healthy instance"
          description: >-
            The service's last instance expired, crashed, was removed by a check or was lost by the external store, or
            on at least one node each of its instances fails a check, is drained or is not `UP`. Unless the service is
            failing open, its name has no records there. `regdns list --down` shows the cause. If the service was
            retired, run `regdns delete SERVICE`.
          runbook: docs/reference/alerts.md#regdnsservicedown

      - alert: RegdnsDataFailing
        expr: regdns_data_failing == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: regdns on {{ $labels.instance }} cannot write to its data directory
          description: >-
            The node cannot write to `--data-dir`. Writes get 503, or wait if the disk hangs, while heartbeats and DNS
            keep working. `regdns status` has the cause. Free up space or repair the disk. The node recovers without a
            restart.
          runbook: docs/reference/alerts.md#regdnsdatafailing

      - alert: RegdnsStoreStale
        expr: regdns_store_stale_seconds > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: regdns on {{ $labels.instance }} lost its store {{ $value | humanizeDuration }} ago
          description: >-
            The etcd or Redis store is unreachable. DNS is served from the last known state, and writes fail. Check the
            store and the network. If the log shows that the store rejects the node, check the credentials and
            certificates.
          runbook: docs/reference/alerts.md#regdnsstorestale

      - alert: RegdnsStoreFailing
        expr: regdns_store_failing == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The store of regdns on {{ $labels.instance }} does not accept writes
          description: >-
            The etcd or Redis store responds, but refuses or stalls writes, so registrations fail. It may be out of
            space, lack replicas, or deny this node's user. `regdns status` has the cause and the remedy.
          runbook: docs/reference/alerts.md#regdnsstorefailing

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
          description: >-
            More than 20% of all leases, and more than 10, expired within five minutes. Either the services are down or
            their heartbeats do not reach regdns. Check `regdns_registry_renewals_total`, any load balancer in between,
            and whether client tokens have expired. In a cluster, `--preservation on` keeps such instances registered.
          runbook: docs/reference/alerts.md#regdnsleasesend

      - alert: RegdnsClock
        expr: abs(regdns_replication_clock_offset_seconds) > 3
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The clock on {{ $labels.instance }} is off by {{ $value | humanizeDuration }}
          description: >-
            The node's clock differs from its peers' clocks by more than 3 seconds. Above 5 seconds the node refuses
            writes, unless no other node accepts them. Fix time synchronization on that machine.
          runbook: docs/reference/alerts.md#regdnsclock

      - alert: RegdnsMembersLost
        expr: |
          max_over_time(regdns_gossip_members{state="alive"}[1h]) - regdns_gossip_members{state="alive"} > 0
            and on (job, instance) increase(regdns_gossip_deaths_total[1h]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} has lost {{ $value }} cluster members
          description: >-
            Cluster members are dead or unreachable. `regdns members` lists them. Restart them, or look for a network
            partition. If a node is gone for good, the alert resolves after an hour.
          runbook: docs/reference/alerts.md#regdnsmemberslost

      - alert: RegdnsClusterFull
        expr: min by (job) (regdns_gossip_revision_markers_free) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The regdns cluster of job {{ $labels.job }} has reached its limit of 255 nodes
          description: >-
            The gossip cluster has reached its limit of 255 nodes. It keeps working, but clients that move between nodes
            can miss events if more nodes join. Run fewer nodes, or move to `--store etcd`.
          runbook: docs/reference/alerts.md#regdnsclusterfull

      - alert: RegdnsOrigins
        expr: max by (job) (regdns_replication_origins) > 0.9 * 4096
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The regdns cluster of job {{ $labels.job }} tracks {{ $value }} of at most 4096 origins
          description: >-
            Each restart of a node adds an origin, and syncs can fail above 4,096 origins. Look for a node that restarts
            in a loop, and postpone rolling restarts until `regdns_replication_origins` falls.
          runbook: docs/reference/alerts.md#regdnsorigins

      - alert: RegdnsGossipKeys
        expr: sum by (job, instance) (increase(regdns_gossip_decrypt_failures_total[10m])) > 2
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} cannot decrypt gossip
          description: >-
            The node cannot decrypt gossip that it receives. Another node has an old key or none, or another program is
            sending to the gossip port. The log has the sender's address. Install the same key on every node, and use
            `regdns keys rotate` to change it.
          runbook: docs/reference/alerts.md#regdnsgossipkeys

      - alert: RegdnsSettingDiffers
        expr: regdns_setting_differs == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: --{{ $labels.setting }} differs between {{ $labels.instance }} and the node {{ $labels.peer }}
          description: >-
            The two nodes resolve different names or accept different credentials, so a client's result depends on the
            node that it reaches. Run `regdns status` on both to see which one differs from most other nodes, and correct
            its setting or file.
          runbook: docs/reference/alerts.md#regdnssettingdiffers

      - alert: RegdnsDiverged
        expr: increase(regdns_replication_divergence_total[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: The registry on {{ $labels.instance }} repeatedly diverges from its peers
          description: >-
            More than twice in an hour, two nodes had seen the same writes but held different entries. regdns repairs
            each divergence, but it indicates a bug. Report it with the logs of both nodes.
          runbook: docs/reference/alerts.md#regdnsdiverged

      - alert: RegdnsForwardersFail
        expr: |
          count without (server) (regdns_forward_server_healthy == 0 unless regdns_forward_server_looping == 1)
            or rate(regdns_forward_timeouts_total[5m]) + rate(regdns_forward_unreachable_total[5m])
            > 0.5 * rate(regdns_forward_upstream_queries_total[5m])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: An upstream DNS server of {{ $labels.instance }} is failing
          description: >-
            An upstream is down or returns only errors, or more than half of all upstream queries get no response. Names
            without a healthy upstream are served from expired cache entries for as long as `--serve-stale` allows, and
            then get SERVFAIL. `regdns status` shows the state and the last error of each upstream.
          runbook: docs/reference/alerts.md#regdnsforwardersfail

      - alert: RegdnsForwardingLoop
        expr: regdns_forward_loops > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: An upstream DNS server of {{ $labels.instance }} forwards queries back to it
          description: >-
            An upstream server forwards queries back to regdns. `regdns status` and the log name it. Remove it from
            `--forward` or `--forward-zone`, or stop it from forwarding to regdns.
          runbook: docs/reference/alerts.md#regdnsforwardingloop

      - alert: RegdnsSourceLost
        expr: regdns_catalog_connected == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} is disconnected from {{ $labels.source }}
          description: >-
            A discovery source such as Docker or Kubernetes is unreachable. Its instances stay registered, but changes
            are not picked up. `regdns status` and `/api/v1/sources` show the error.
          runbook: docs/reference/alerts.md#regdnssourcelost

      - alert: RegdnsPeerSiteLost
        expr: regdns_site_peer_lag_seconds > 60
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} is disconnected from the site {{ $labels.peer }}
          description: >-
            The node's copy of that site is stale, and after `--peer-site-max-stale` no service fails over to it.
            `regdns status` shows the error, such as an expired token.
          runbook: docs/reference/alerts.md#regdnspeersitelost

      - alert: RegdnsSiteCopyFull
        expr: regdns_site_copy_omitted_services > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} lacks services of the site {{ $labels.peer }}
          description: >-
            Some services of a peer site do not fit in the node's memory, so they cannot fail over to that site. Raise
            `--memory-limit` here, or narrow `--export` there.
          runbook: docs/reference/alerts.md#regdnssitecopyfull

      - alert: RegdnsServiceFailedOver
        expr: max by (job, service, peer) (regdns_site_failed_over) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }} in {{ $labels.job }} has failed over to the site {{ $labels.peer }}"
          description: >-
            The service has no healthy local instance, or is below its fail-open threshold, so its clients use another site.
            `regdns lookup --explain` shows why the local instances are omitted.
          runbook: docs/reference/alerts.md#regdnsservicefailedover

      - alert: RegdnsFailoverTargetMissing
        expr: max by (job, service) (regdns_site_failover_unavailable) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }} in {{ $labels.job }} has no site to fail over to"
          description: >-
            None of the sites in the service's policy has a healthy instance, so site failover would not help in an
            outage. `regdns policy SERVICE` gives the reason for each site. Check that the other site runs the
            service and lists it in `--export`, and that this node lists the site in `--peer-site`.
          runbook: docs/reference/alerts.md#regdnsfailovertargetmissing

      - alert: RegdnsInstancesCritical
        expr: max by (job) (regdns_health_instances{state="critical"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} instances in {{ $labels.job }} are failing their health checks"
          description: >-
            At least one instance is failing its health checks. `regdns get SERVICE` shows each check and its output.
            Fix the instance, remove it, or drain it. Drained instances do not trigger this alert.
          runbook: docs/reference/alerts.md#regdnsinstancescritical

      - alert: RegdnsHealthStale
        expr: |
          rate(regdns_health_write_failures_total[5m]) > 0
          or histogram_quantile(0.9,
            sum by (job, instance, le) (rate(regdns_check_probe_lateness_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} cannot keep health up to date
          description: >-
            The node cannot store check results, or more than a tenth of its probes start over a second late, so dead
            instances may still resolve. `regdns status` shows why writes fail. If `regdns_check_probes_in_flight` has
            reached `regdns_check_probe_slots`, raise `--check-concurrency` or shorten the checks' timeouts.
          runbook: docs/reference/alerts.md#regdnshealthstale

      - alert: RegdnsBackendsUnreachable
        expr: regdns_health_checks_unreachable > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} cannot connect to {{ $value }} instances that other nodes reach
          description: >-
            The instances still resolve, because other nodes have taken over their checks. The banner in this node's
            dashboard links to them. Check the node's routes, MTU, firewall and `--check-targets`. The checks return
            when it gets responses again.
          runbook: docs/reference/alerts.md#regdnsbackendsunreachable

      - alert: RegdnsRegistryNearlyFull
        expr: |
          regdns_memory_registry_bytes / regdns_memory_registry_limit_bytes > 0.85
            or regdns_registry_entry_bytes / 2^30 > 0.85
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The registry on {{ $labels.instance }} is {{ $value | humanizePercentage }} full
          description: >-
            The registry is more than 85% full. At 100%, new registrations and keys are rejected, while DNS and
            heartbeats keep working. Delete entries that you no longer need, or raise `--memory-limit` on every node,
            one at a time. The registry never holds more than 1 GiB of entries.
          runbook: docs/reference/alerts.md#regdnsregistrynearlyfull

      - alert: RegdnsCertificateEnds
        expr: >-
          regdns_tls_certificate_end_timestamp_seconds - time() < 14 * 86400
          or regdns_dns_tls_certificate_end_timestamp_seconds - time() < 14 * 86400
          or ignoring (kind) regdns_credentials_end_timestamp_seconds{kind=~"certificate|ca"} - time()
        labels: {severity: warning}
        annotations:
          summary: A TLS certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: >-
            A certificate or a CA that the node has loaded expires within 14 days. `regdns status` names the file.
            Replace it, or remove the CA from its bundle. regdns reloads the files of its listeners automatically, and
            the others on SIGHUP.
          runbook: docs/reference/alerts.md#regdnscertificateends

      - alert: RegdnsTokenEnds
        expr: regdns_credentials_expiring{kind=~"site_token|client_token"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A token that is in use on {{ $labels.instance }} expires soon
          description: >-
            The token of a client or of a link between sites is in the last tenth of its lifetime. When it expires, the
            client's instances expire too, or the link closes. `regdns status` names the token's subject or file. Issue
            a new token with `regdns token`, and write it to the client's token file.
          runbook: docs/reference/alerts.md#regdnstokenends

      - alert: RegdnsZoneSignaturesExpiring
        expr: regdns_zone_signature_end_timestamp_seconds - time() < 3 * 86400
        labels: {severity: warning}
        annotations:
          summary: Signatures of {{ $labels.zone }} on {{ $labels.instance }} expire in {{ $value | humanizeDuration }}
          description: >-
            A signature in a pre-signed zone expires within three days, after which validating resolvers return SERVFAIL
            for its records. Sign the zone file again, and regdns reloads it. Lower the threshold if your signer renews
            signatures later than that.
          runbook: docs/reference/alerts.md#regdnszonesignaturesexpiring

      - alert: RegdnsDropping
        expr: |
          rate(regdns_dns_deferred_refused_total[5m]) + rate(regdns_forward_dropped_total[5m])
            + rate(regdns_dns_tcp_connections_refused_total[5m]) > 0.1
          or rate(regdns_gossip_queue_dropped_total[5m]) + rate(regdns_replication_inbox_dropped_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: regdns on {{ $labels.instance }} is dropping work because a queue is full
          description: >-
            The node is dropping queries, DNS TCP connections or gossip messages because it has reached a limit. The
            "Rejected and dropped" panel of the Grafana dashboard shows which. Find the client that causes the load, or
            spread it over more nodes.
          runbook: docs/reference/alerts.md#regdnsdropping

      - alert: RegdnsSlow
        expr: |
          histogram_quantile(0.99,
            sum by (job, instance, le) (rate(regdns_dns_response_seconds_bucket{source="local"}[5m]))) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: p99 DNS latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}
          description: >-
            The 99th percentile of the response time for local names is above 50 ms, and is normally well under a
            millisecond. Check the "CPU" and "Memory" panels of the Grafana dashboard, and other workloads on the host.
          runbook: docs/reference/alerts.md#regdnsslow
