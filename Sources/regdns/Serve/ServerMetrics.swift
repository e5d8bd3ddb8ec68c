import DNSServer
import EtcdAPI
import GRPC
import HTTPAdmin
import HTTPServer

/// The figures of the parts as Prometheus families.
enum ServerMetrics {
    static func dns(_ dns: DNSServerService) -> [MetricFamily] {
        let values = dns.totals.values
        func sum(_ name: String) -> Int { Int(clamping: values.first { $0.name == name }?.value ?? 0) }
        let answers = ["answered", "nodata", "nxdomain", "refused", "formerr", "servfail", "other", "dropped"]
        var families = [
            counter(
                "regdns_dns_queries_total", "DNS questions received over UDP and TCP, malformed ones too.",
                sum("queries")),
            MetricFamily(
                "regdns_dns_responses_total", .counter,
                help: "What became of DNS questions that this node answered itself: answered (with records), nodata "
                    + "(the name exists without such records), an error code, or dropped (no answer at all).",
                samples: answers.map { MetricSample(sum($0), labels: [("outcome", $0)]) }),
            ProcessMetrics.latency(dns.latency),
            counter(
                "regdns_dns_truncated_total",
                "DNS answers with the flag TC: not all records fitted, and the client may ask again over TCP.",
                sum("truncated")),
            counter(
                "regdns_dns_preserved_total",
                "DNS answers that hold only registrations whose leases are over and which --preservation keeps.",
                sum("preserved")),
            counter(
                "regdns_dns_composed_total",
                "DNS answers put together anew since the name had changed, or is one whose answers are not kept.",
                sum("composed")),
            counter(
                "regdns_dns_unsent_total", "DNS answers that the kernel refused to send over UDP.", sum("unsent")),
            gauge(
                "regdns_dns_names", "Names that the DNS answers because of registrations.", dns.view.counts.names),
            gauge(
                "regdns_dns_retired_blocks",
                "Replaced DNS answers whose memory is still held, since a thread may be reading them.",
                dns.view.counts.retired),
            gauge(
                "regdns_dns_known_members",
                "Registrations of larger services as they were in the last answer, so that the next one is quick.",
                dns.view.counts.known),
            gauge(
                "regdns_dns_retained_names",
                "Names of services and Kubernetes namespaces that stay reserved after their last instance is gone.",
                dns.view.retainedNames.count),
            counter(
                "regdns_dns_retained_name_evictions_total",
                "Reserved names that were released in less than an hour because their namespace had too many.",
                dns.view.retainedNames.evictions),
            gauge(
                "regdns_dns_answer_bytes",
                "Memory of the DNS answers that are kept until their names change, in bytes.",
                dns.view.answerMemory.octets),
            counter(
                "regdns_dns_answer_evictions_total",
                "DNS answers dropped before their names changed, since others needed the memory.",
                dns.view.answerMemory.dropped),
        ]
        for (name, help, value) in dns.transportCounts {
            let kind: MetricFamily.Kind = name.hasSuffix("_total") ? .counter : .gauge
            families.append(MetricFamily("regdns_dns_\(name)", kind, help: help, value: Int(clamping: value)))
        }
        return families
    }

    static func forwarder(_ counters: ForwarderCounters) -> [MetricFamily] {
        [
            counter(
                "regdns_forward_queries_total", "DNS questions for names of others, to be answered by forwarders.",
                counters.queries),
            MetricFamily(
                "regdns_forward_cache_total", .counter,
                help: "Looks into the cache of forwarded DNS answers: hit, miss, or stale (an expired answer served "
                    + "since no forwarder answered).",
                samples: [
                    MetricSample(counters.cacheHits, labels: [("outcome", "hit")]),
                    MetricSample(counters.cacheMisses, labels: [("outcome", "miss")]),
                    MetricSample(counters.cacheStale, labels: [("outcome", "stale")]),
                ]),
            counter(
                "regdns_forward_cache_evictions_total",
                "Forwarded DNS answers dropped from the cache before their end, since it was full.",
                counters.cacheEvictions),
            gauge("regdns_forward_cache_entries", "Forwarded DNS answers in the cache now.", counters.cacheEntries),
            counter(
                "regdns_forward_upstream_queries_total", "Queries sent to forwarders, repeated ones too.",
                counters.upstreamQueries),
            counter(
                "regdns_forward_retries_total", "Queries sent to a forwarder because one before had failed.",
                counters.retries),
            counter(
                "regdns_forward_timeouts_total", "Queries that a forwarder did not answer in time.",
                counters.timeouts),
            counter(
                "regdns_forward_unreachable_total",
                "Queries that did not reach a forwarder, or whose connection it closed.", counters.networkErrors),
            counter(
                "regdns_forward_tcp_fallbacks_total",
                "Queries sent to a forwarder again over TCP, since its answer over UDP was cut.",
                counters.tcpFallbacks),
            counter(
                "regdns_forward_coalesced_total",
                "Forwarded DNS questions that waited for the answer to an equal one already under way.",
                counters.coalesced),
            counter(
                "regdns_forward_dropped_total",
                "DNS questions not forwarded, since too many were under way already.", counters.dropped),
            counter(
                "regdns_forward_unsuitable_packets_total",
                "Packets from forwarders' addresses that answered no question under way; many may be forgeries.",
                counters.unsuitablePackets),
            gauge(
                "regdns_forward_in_flight", "DNS questions that wait for a forwarder now.", counters.inFlight),
        ]
    }

    static func etcd(_ counters: EtcdCounters) -> [MetricFamily] {
        let samples = counters.requests.sorted { $0.key < $1.key }.flatMap { method, outcomes in
            [
                ("served", outcomes.served), ("refused", outcomes.refused), ("not_available", outcomes.notAvailable),
                ("failed", outcomes.failed),
            ].map { MetricSample($0.1, labels: [("method", method), ("outcome", $0.0)]) }
        }
        return [
            MetricFamily(
                "regdns_etcd_requests_total", .counter,
                help: "Requests to etcd's v2 and v3 APIs, by method and outcome.", samples: samples),
            gauge(
                "regdns_etcd_connections", "Connections to the etcd port that are open now.", counters.connectionsOpen),
            counter(
                "regdns_etcd_connections_over_limit_total",
                "Connections to the etcd port closed at once, since too many were open.",
                counters.connectionsOverLimit),
            counter(
                "regdns_etcd_http2_connections_total",
                "Connections to the etcd port that spoke HTTP/2, as clients of the v3 API do.",
                counters.http2Connections),
            MetricFamily(
                "regdns_etcd_handshakes_failed_total", .counter,
                help: "Connections to the etcd port that did not agree on TLS, by what happened.",
                samples: counters.handshakesFailed.sorted { $0.key.rawValue < $1.key.rawValue }.map {
                    MetricSample($0.value, labels: [("event", $0.key.rawValue)])
                }),
            gauge("regdns_etcd_watches", "Watches of etcd's v2 API that are open now.", counters.watches),
            counter(
                "regdns_etcd_watches_refused_total", "Watches of etcd's v2 API refused, since too many were open.",
                counters.watchesRefused),
            counter(
                "regdns_etcd_watches_cut_total", "Watches of etcd's v2 API ended, since their clients did not keep up.",
                counters.watchesCut),
            gauge(
                "regdns_etcd_v2_history_bytes", "Memory held by the etcd v2 event histories of all tenants.",
                counters.historyBytes),
            counter(
                "regdns_etcd_v2_responses_over_limit_total",
                "etcd v2 reads rejected because the response would be too large.", counters.responsesOverLimit),
            counter(
                "regdns_etcd_v2_locks_refused_total",
                "Comparisons of etcd's v2 API refused, since a cluster without --store etcd cannot hold locks.",
                counters.locksRefused),
            counter(
                "regdns_etcd_malformed_requests_total", "Requests to the etcd port that were no valid HTTP.",
                counters.malformedRequests),
        ] + grpc(counters.grpc) + v3(counters.v3) + (counters.wide.map(wide) ?? [])
    }

    static func etcdTenants(_ counts: EtcdTenants.Counts) -> [MetricFamily] {
        [
            gauge(
                "regdns_etcd_tenants", "Tenants beside the default one whose keys are open to etcd's APIs now.",
                counts.open),
            counter(
                "regdns_etcd_tenants_dropped_total",
                "Tenants whose keys were closed to make room for others; they open again when asked for.",
                counts.dropped),
            counter(
                "regdns_etcd_tenants_refused_total",
                "Requests to etcd's APIs refused, since the keys of too many tenants were in use.", counts.refused),
        ]
    }

    private static func wide(_ counts: WideKeyspace.Counts) -> [MetricFamily] {
        [
            gauge(
                "regdns_etcd_wide_followed",
                "1 while all keys of the etcd cluster behind this node are followed for clients of the v2 API, else 0.",
                counts.isFollowed ? 1 : 0),
            counter(
                "regdns_etcd_wide_starts_total",
                "Times that this node began to follow all keys of the etcd cluster behind it.", counts.starts),
            counter(
                "regdns_etcd_wide_refused_total",
                "Requests of etcd's v2 API refused, since not all keys of the cluster could be followed.",
                counts.refused),
            counter(
                "regdns_etcd_wide_over_limit_total",
                "Times that the etcd cluster behind this node had too many keys to follow them all.", counts.overLimit),
        ]
    }

    private static func v3(_ counters: EtcdV3Counters) -> [MetricFamily] {
        [
            gauge(
                "regdns_etcd_v3_watch_streams", "Streams of etcd's v3 API that carry watches now.",
                counters.watchStreams),
            gauge("regdns_etcd_v3_watches", "Watches of etcd's v3 API that are open now.", counters.watchers),
            counter(
                "regdns_etcd_v3_watch_events_total", "Changes sent to watches of etcd's v3 API.", counters.watchEvents),
            counter(
                "regdns_etcd_v3_watch_responses_total", "Messages with changes sent to watches of etcd's v3 API.",
                counters.watchResponses),
            counter(
                "regdns_etcd_v3_watches_over_limit_total",
                "Watches of etcd's v3 API refused, since there were too many.", counters.watchersOverLimit),
            counter(
                "regdns_etcd_v3_watches_behind_total",
                "Times that a watch of etcd's v3 API was behind and read past changes to catch up.",
                counters.watchersBehind),
            counter(
                "regdns_etcd_v3_watches_compacted_total",
                "Watches of etcd's v3 API cancelled, since the changes they asked for are no longer kept.",
                counters.watchersCompacted),
            counter(
                "regdns_etcd_v3_streams_unread_total",
                "Streams of etcd's v3 API ended, since their clients did not read.",
                counters.streamsUnread),
            counter(
                "regdns_etcd_v3_locks_refused_total",
                "Transactions of etcd's v3 API refused, since a cluster without --store etcd cannot hold locks.",
                counters.locksRefused),
        ]
    }

    /// Of the HTTP port, where HTTP/2 carries no gRPC calls.
    static func http2(_ counters: GRPCCounters) -> [MetricFamily] {
        [
            MetricFamily(
                "regdns_http2_connections_cut_total", .counter,
                help: "HTTP/2 connections to the HTTP port that were cut, by reason.", samples: cuts(counters)),
            counter(
                "regdns_http2_requests_refused_total",
                "Requests over HTTP/2 to the HTTP port refused, since the memory for requests was used up.",
                counters.memoryOverLimit),
        ]
    }

    private static func cuts(_ counters: GRPCCounters) -> [MetricSample] {
        [
            ("flood", counters.connectionsFlooding), ("malformed", counters.connectionsMalformed),
            ("idle", counters.deadlinesIdle), ("no_answer_to_ping", counters.deadlinesKeepalive),
            ("unread", counters.deadlinesUnread),
        ].map { MetricSample($0.1, labels: [("reason", $0.0)]) }
    }

    private static func grpc(_ counters: GRPCCounters) -> [MetricFamily] {
        let calls = counters.calls.sorted { $0.key.rawValue < $1.key.rawValue }.map {
            MetricSample($0.value, labels: [("code", "\($0.key)")])
        }
        let refusals = [
            ("not_grpc", counters.notCalls), ("message_size", counters.messagesOverLimit),
            ("memory", counters.memoryOverLimit), ("slow_request", counters.deadlinesReceiving),
            ("unread_answer", counters.deadlinesSending),
        ].map { MetricSample($0.1, labels: [("reason", $0.0)]) }
        return [
            MetricFamily(
                "regdns_grpc_calls_total", .counter, help: "gRPC calls of etcd's v3 API that have ended, by status.",
                samples: calls),
            gauge("regdns_grpc_calls", "gRPC calls of etcd's v3 API that are under way now.", counters.callsOpen),
            counter(
                "regdns_grpc_messages_received_total", "gRPC messages received from clients of etcd's v3 API.",
                counters.messagesReceived),
            counter(
                "regdns_grpc_messages_sent_total", "gRPC messages sent to clients of etcd's v3 API.",
                counters.messagesSent),
            MetricFamily(
                "regdns_grpc_calls_refused_total", .counter,
                help: "gRPC calls of etcd's v3 API that were refused or cut off, by reason.", samples: refusals),
            MetricFamily(
                "regdns_grpc_connections_cut_total", .counter,
                help: "gRPC connections of etcd's v3 API that were cut, by reason.",
                samples: cuts(counters)),
        ]
    }

    fileprivate static func counter(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily(name, .counter, help: help, value: value)
    }

    private static func gauge(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily(name, .gauge, help: help, value: value)
    }
}

extension QueryLogWriter: ServerPart {
    func metrics() -> [MetricFamily] {
        guard tap.isOn || counts.written > 0 else { return [] }
        return [
            ServerMetrics.counter(
                "regdns_dns_query_log_written_total", "DNS questions written to the log of --query-log.",
                counts.written),
            ServerMetrics.counter(
                "regdns_dns_query_log_left_out_total",
                "DNS questions that the log of --query-log lacks: too many came at once, or its file took no more.",
                counts.leftOut),
        ]
    }
}
