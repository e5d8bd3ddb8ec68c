# Each alert once, and a node that is well, for `promtool test rules`. Only what is written here may fire.
rule_files: [../../../deploy/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: all is well
    interval: 1m
    input_series:
      - {series: 'up{job="regdns", instance="a"}', values: 1x90}
      - {series: 'regdns_ready{job="regdns", instance="a"}', values: 1x90}
      - {series: 'regdns_dns_responses_total{job="regdns", instance="a", outcome="answered"}', values: 0+6000x90}
      - {series: 'regdns_dns_responses_total{job="regdns", instance="a", outcome="servfail"}', values: 0+6x90}
      - {series: 'regdns_data_failing{job="regdns", instance="a"}', values: 0x90}
      - {series: 'regdns_store_stale_seconds{job="regdns", instance="a"}', values: 0x40 20 0x50}
      - {series: 'regdns_registry_leases{job="regdns", instance="a"}', values: 1000x90}
      - {series: 'regdns_registry_expirations_total{job="regdns", instance="a"}', values: 0+5x90}
      - {series: 'regdns_replication_clock_offset_seconds{job="regdns", instance="a"}', values: 1x90}
      # One member leaves, and comes back.
      - {series: 'regdns_gossip_members{job="regdns", instance="a", state="alive"}', values: 3x30 2x20 3x40}
      - {series: 'regdns_gossip_deaths_total{job="regdns", instance="a"}', values: 0x90}
      - {series: 'regdns_gossip_decrypt_failures_total{job="regdns", instance="a", kind="packet"}', values: 0x90}
      - {series: 'regdns_replication_divergence_total{job="regdns", instance="a"}', values: 0x30 1x60}
      - {series: 'regdns_forward_timeouts_total{job="regdns", instance="a"}', values: 0+1x90}
      - {series: 'regdns_forward_unreachable_total{job="regdns", instance="a"}', values: 0+1x90}
      - {series: 'regdns_forward_upstream_queries_total{job="regdns", instance="a"}', values: 0+60x90}
      - {series: 'regdns_catalog_connected{job="regdns", instance="a", source="consul"}', values: 1x90}
      - {series: 'regdns_tls_certificate_end_timestamp_seconds{job="regdns", instance="a"}', values: 2592000x90}
      - {series: 'regdns_dns_deferred_refused_total{job="regdns", instance="a"}', values: 0x90}
      - {series: 'regdns_forward_dropped_total{job="regdns", instance="a"}', values: 0x90}
      - {series: 'regdns_dns_tcp_connections_refused_total{job="regdns", instance="a"}', values: 0x90}
      - {series: 'regdns_gossip_queue_dropped_total{job="regdns", instance="a"}', values: 0x90}
      - {series: 'regdns_replication_inbox_dropped_total{job="regdns", instance="a"}', values: 0x90}
      - {series: 'regdns_dns_response_seconds_bucket{job="regdns", instance="a", source="local", le="0.0001"}', values: 0+6000x90}
      - {series: 'regdns_dns_response_seconds_bucket{job="regdns", instance="a", source="local", le="+Inf"}', values: 0+6000x90}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 5m, exp_samples: []}
      - {expr: ALERTS, eval_time: 45m, exp_samples: []}
      - {expr: ALERTS, eval_time: 90m, exp_samples: []}

  - name: a node is gone
    interval: 1m
    input_series:
      - {series: 'up{job="regdns", instance="a"}', values: 1x5 0x10}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsDown", alertstate="firing", job="regdns", instance="a", severity="critical"}', value: 1}

  - name: a node is not ready
    interval: 1m
    input_series:
      - {series: 'regdns_ready{job="regdns", instance="a"}', values: 0x10}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsNotReady", alertstate="firing", job="regdns", instance="a", severity="critical"}', value: 1}

  - name: questions fail
    interval: 1m
    input_series:
      - {series: 'regdns_dns_responses_total{job="regdns", instance="a", outcome="answered"}', values: 0+900x20}
      - {series: 'regdns_dns_responses_total{job="regdns", instance="a", outcome="servfail"}', values: 0+100x20}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsServfail", alertstate="firing", job="regdns", instance="a", severity="critical"}', value: 1}

  - name: the registry fills up, with and without a memory limit
    interval: 1m
    input_series:
      - {series: 'regdns_memory_registry_bytes{job="regdns", instance="a"}', values: 95x10}
      - {series: 'regdns_memory_registry_limit_bytes{job="regdns", instance="a"}', values: 100x10}
      - {series: 'regdns_registry_entry_bytes{job="regdns", instance="b"}', values: 1000000000x10}
      - {series: 'regdns_memory_registry_bytes{job="regdns", instance="c"}', values: 80x10}
      - {series: 'regdns_memory_registry_limit_bytes{job="regdns", instance="c"}', values: 100x10}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsRegistryNearlyFull", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="RegdnsRegistryNearlyFull", alertstate="firing", job="regdns", instance="b", severity="warning"}', value: 1}

  - name: the disk fails
    interval: 1m
    input_series:
      - {series: 'regdns_data_failing{job="regdns", instance="a"}', values: 1x10}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsDataFailing", alertstate="firing", job="regdns", instance="a", severity="critical"}', value: 1}

  - name: the store is away
    interval: 1m
    input_series:
      - {series: 'regdns_store_stale_seconds{job="regdns", instance="a"}', values: 0+60x10}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsStoreStale", alertstate="firing", job="regdns", instance="a", severity="critical"}', value: 1}

  - name: the store refuses writes
    interval: 1m
    input_series:
      - {series: 'regdns_store_failing{job="regdns", instance="a"}', values: 1x10}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsStoreFailing", alertstate="firing", job="regdns", instance="a", severity="critical"}', value: 1}

  - name: leases end in masses
    interval: 1m
    input_series:
      - {series: 'regdns_registry_leases{job="regdns", instance="a"}', values: 1000x10 600x5}
      - {series: 'regdns_registry_expirations_total{job="regdns", instance="a"}', values: 7x10 407x5}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsLeasesEnd", alertstate="firing", job="regdns", instance="a", severity="critical"}', value: 1}

  - name: a clock is wrong
    interval: 1m
    input_series:
      - {series: 'regdns_replication_clock_offset_seconds{job="regdns", instance="a"}', values: -4x10}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsClock", alertstate="firing", job="regdns", instance="a", severity="critical"}', value: 1}

  - name: a member dies
    interval: 1m
    input_series:
      - {series: 'regdns_gossip_members{job="regdns", instance="a", state="alive"}', values: 3x10 2x20}
      - {series: 'regdns_gossip_deaths_total{job="regdns", instance="a"}', values: 0x10 1x20}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsMembersLost", alertstate="firing", job="regdns", instance="a", state="alive", severity="warning"}', value: 1}

  - name: the cluster grows to its node limit
    interval: 1m
    input_series:
      - {series: 'regdns_gossip_revision_markers_free{job="regdns", instance="a"}', values: 1x15 0x15}
      - {series: 'regdns_gossip_revision_markers_free{job="regdns", instance="b"}', values: 1x15 0x15}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsClusterFull", alertstate="firing", job="regdns", severity="warning"}', value: 1}

  - name: restarts use up the origins
    interval: 1m
    input_series:
      - {series: 'regdns_replication_origins{job="regdns", instance="a"}', values: 3500+10x40}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 18m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 35m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsOrigins", alertstate="firing", job="regdns", severity="warning"}', value: 1}

  - name: gossip with another key
    interval: 1m
    input_series:
      - {series: 'regdns_gossip_decrypt_failures_total{job="regdns", instance="a", kind="packet"}', values: 0+30x15}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsGossipKeys", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}

  - name: registries differ
    interval: 1m
    input_series:
      - {series: 'regdns_replication_divergence_total{job="regdns", instance="a"}', values: 0+1x15}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsDiverged", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}

  - name: forwarders are silent
    interval: 1m
    input_series:
      - {series: 'regdns_forward_timeouts_total{job="regdns", instance="a"}', values: 0+30x20}
      - {series: 'regdns_forward_unreachable_total{job="regdns", instance="a"}', values: 0+20x20}
      - {series: 'regdns_forward_upstream_queries_total{job="regdns", instance="a"}', values: 0+60x20}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsForwardersFail", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}

  - name: one of two upstreams returns only SERVFAIL
    interval: 1m
    input_series:
      - {series: 'regdns_forward_server_healthy{job="regdns", instance="a", server="x"}', values: 0x20}
      - {series: 'regdns_forward_server_healthy{job="regdns", instance="a", server="y"}', values: 1x20}
      - {series: 'regdns_forward_server_looping{job="regdns", instance="a", server="x"}', values: 0x20}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsForwardersFail", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}

  - name: an upstream forwards queries back
    interval: 1m
    input_series:
      - {series: 'regdns_forward_server_healthy{job="regdns", instance="a", server="x"}', values: 0x20}
      - {series: 'regdns_forward_server_looping{job="regdns", instance="a", server="x"}', values: 1x20}
      - {series: 'regdns_forward_loops{job="regdns", instance="a"}', values: 1x20}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsForwardingLoop", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}

  - name: a source is lost
    interval: 1m
    input_series:
      - {series: 'regdns_catalog_connected{job="regdns", instance="a", source="consul"}', values: 0x20}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsSourceLost", alertstate="firing", job="regdns", instance="a", source="consul", severity="warning"}', value: 1}

  - name: one site is lost, and a service uses another
    interval: 1m
    input_series:
      - {series: 'regdns_site_peer_lag_seconds{job="regdns", instance="a", peer="west"}', values: 0+60x10}
      - {series: 'regdns_site_peer_lag_seconds{job="regdns", instance="a", peer="south"}', values: 1x10}
      - {series: 'regdns_site_copy_omitted_services{job="regdns", instance="a", peer="south"}', values: 2x10}
      - {series: 'regdns_site_failed_over{job="regdns", instance="a", service="web", peer="south"}', values: 1x10}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsPeerSiteLost", alertstate="firing", job="regdns", instance="a", peer="west", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="RegdnsSiteCopyFull", alertstate="firing", job="regdns", instance="a", peer="south", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="RegdnsServiceFailedOver", alertstate="firing", job="regdns", service="web", peer="south", severity="warning"}', value: 1}

  - name: a service has no site to fail over to
    interval: 1m
    input_series:
      - {series: 'regdns_site_failover_unavailable{job="regdns", instance="a", service="pay"}', values: 1x15}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsFailoverTargetMissing", alertstate="firing", job="regdns", service="pay", severity="warning"}', value: 1}

  - name: the failover target is missing only during a deployment
    interval: 1m
    input_series:
      - {series: 'regdns_site_failover_unavailable{job="regdns", instance="a", service="pay"}', values: 1x8 stale}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 8m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples: []

  - name: a setting differs, and on another node only briefly
    interval: 1m
    input_series:
      - {series: 'regdns_setting_differs{job="regdns", instance="a", peer="odd", setting="domain"}', values: 1x15}
      - {series: 'regdns_setting_differs{job="regdns", instance="b", peer="odd", setting="domain"}', values: 1x5 stale}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsSettingDiffers", alertstate="firing", job="regdns", instance="a", peer="odd", setting="domain", severity="warning"}', value: 1}

  - name: a listener's certificate raises one alert, and so does any other certificate
    interval: 1m
    input_series:
      - {series: 'regdns_tls_certificate_end_timestamp_seconds{job="regdns", instance="a"}', values: 864000x5}
      - {series: 'regdns_credentials_end_timestamp_seconds{job="regdns", instance="a", kind="certificate"}', values: 864000x5}
      - {series: 'regdns_credentials_end_timestamp_seconds{job="regdns", instance="b", kind="certificate"}', values: 864000x5}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsCertificateEnds", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="RegdnsCertificateEnds", alertstate="firing", job="regdns", instance="b", kind="certificate", severity="warning"}', value: 1}

  - name: a site's token expires soon, and a client has replaced its own
    interval: 1m
    input_series:
      - {series: 'regdns_credentials_expiring{job="regdns", instance="a", kind="site_token"}', values: 1x20}
      - {series: 'regdns_credentials_expiring{job="regdns", instance="a", kind="client_token"}', values: 1x5 0x15}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 17m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsTokenEnds", alertstate="firing", job="regdns", instance="a", kind="site_token", severity="warning"}', value: 1}

  - name: the DNS certificate expires
    interval: 1m
    input_series:
      - {series: 'regdns_dns_tls_certificate_end_timestamp_seconds{job="regdns", instance="a"}', values: 864000x5}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsCertificateEnds", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}

  - name: a certificate ends
    interval: 1m
    input_series:
      - {series: 'regdns_tls_certificate_end_timestamp_seconds{job="regdns", instance="a"}', values: 864000x5}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsCertificateEnds", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}

  - name: the signatures of a zone expire in two days, and on another node in ten
    interval: 1m
    input_series:
      - {series: 'regdns_zone_signature_end_timestamp_seconds{job="regdns", instance="a"}', values: 172800x5}
      - {series: 'regdns_zone_signature_end_timestamp_seconds{job="regdns", instance="b"}', values: 864000x5}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsZoneSignaturesExpiring", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}

  - name: the results of dynamic updates expire, and on another node instances do too
    interval: 1m
    input_series:
      - {series: 'regdns_registry_expirations_total{job="regdns", instance="a"}', values: 0x7 100x5}
      - {series: 'regdns_registry_leases{job="regdns", instance="a"}', values: 100x7 0x5}
      - {series: 'regdns_update_replay_entries{job="regdns", instance="a"}', values: 100x7 0x5}
      - {series: 'regdns_registry_expirations_total{job="regdns", instance="b"}', values: 0x7 200x5}
      - {series: 'regdns_registry_leases{job="regdns", instance="b"}', values: 200x7 0x5}
      - {series: 'regdns_update_replay_entries{job="regdns", instance="b"}', values: 100x7 0x5}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsLeasesEnd", alertstate="firing", job="regdns", instance="b", severity="critical"}', value: 1}

  - name: queues are full
    interval: 1m
    input_series:
      - {series: 'regdns_dns_deferred_refused_total{job="regdns", instance="a"}', values: 0+60x20}
      - {series: 'regdns_forward_dropped_total{job="regdns", instance="a"}', values: 0x20}
      - {series: 'regdns_dns_tcp_connections_refused_total{job="regdns", instance="a"}', values: 0x20}
      - {series: 'regdns_gossip_queue_dropped_total{job="regdns", instance="b"}', values: 0x20}
      - {series: 'regdns_replication_inbox_dropped_total{job="regdns", instance="b"}', values: 0+60x20}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsDropping", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="RegdnsDropping", alertstate="firing", job="regdns", instance="b", severity="warning"}', value: 1}

  - name: answers are slow
    interval: 1m
    input_series:
      - {series: 'regdns_dns_response_seconds_bucket{job="regdns", instance="a", source="local", le="0.1"}', values: 0+10x30}
      - {series: 'regdns_dns_response_seconds_bucket{job="regdns", instance="a", source="local", le="1"}', values: 0+100x30}
      - {series: 'regdns_dns_response_seconds_bucket{job="regdns", instance="a", source="local", le="+Inf"}', values: 0+100x30}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsSlow", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}

  - name: an instance stays critical, and another is drained
    interval: 1m
    input_series:
      - {series: 'regdns_health_instances{job="regdns", instance="a", state="critical"}', values: 1x30}
      - {series: 'regdns_health_instances{job="regdns", instance="b", state="critical"}', values: 1x30}
      - {series: 'regdns_health_instances{job="other", instance="c", state="maintenance"}', values: 1x30}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsInstancesCritical", alertstate="firing", job="regdns", severity="warning"}', value: 1}

  - name: a service has no healthy instance
    interval: 1m
    input_series:
      # Two nodes report one outage.
      - {series: 'regdns_registry_service_healthy_instances{job="regdns", instance="a", namespace="default", service="web"}', values: 2x4 0x10}
      - {series: 'regdns_registry_service_healthy_instances{job="regdns", instance="b", namespace="default", service="web"}', values: 2x4 0x10}
      # Only a node that is cut off sees none.
      - {series: 'regdns_registry_service_healthy_instances{job="split", instance="a", namespace="default", service="web"}', values: 2x15}
      - {series: 'regdns_registry_service_healthy_instances{job="split", instance="b", namespace="default", service="web"}', values: 2x4 0x10}
      # A restart is too short, and a service that is removed has no series.
      - {series: 'regdns_registry_service_healthy_instances{job="restart", instance="a", namespace="default", service="web"}', values: 1x4 0 0 1x8}
      - {series: 'regdns_registry_service_healthy_instances{job="removed", instance="a", namespace="default", service="web"}', values: 1x4 0 stale}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 6m, exp_samples: []}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 7m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsServiceDown", alertstate="firing", job="regdns", namespace="default", service="web", severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="RegdnsServiceDown", alertstate="firing", job="split", namespace="default", service="web", severity="critical"}', value: 1}

  - name: one node cannot reach backends
    interval: 1m
    input_series:
      - {series: 'regdns_health_checks_unreachable{job="regdns", instance="a"}', values: 2+0x30}
      - {series: 'regdns_health_checks_unreachable{job="regdns", instance="b"}', values: 0+0x30}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsBackendsUnreachable", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}

  - name: health writes fail, or probes are late
    interval: 1m
    input_series:
      - {series: 'regdns_health_write_failures_total{job="regdns", instance="a"}', values: 0+30x30}
      - {series: 'regdns_check_probe_lateness_seconds_bucket{job="regdns", instance="b", le="1"}', values: 0+10x30}
      - {series: 'regdns_check_probe_lateness_seconds_bucket{job="regdns", instance="b", le="10"}', values: 0+100x30}
      - {series: 'regdns_check_probe_lateness_seconds_bucket{job="regdns", instance="b", le="+Inf"}', values: 0+100x30}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - {labels: 'ALERTS{alertname="RegdnsHealthStale", alertstate="firing", job="regdns", instance="a", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="RegdnsHealthStale", alertstate="firing", job="regdns", instance="b", severity="warning"}', value: 1}
