import GRPC
import HTTPServer
import Metrics

/// Converts the counters of the etcd API to Prometheus metric families.
enum EtcdMetricFamilies {
    static func make(_ counters: EtcdCounters) -> [MetricFamily] {
        let samples = counters.requests.sorted { $0.key < $1.key }.flatMap { method, outcomes in
            [
                ("served", outcomes.served), ("refused", outcomes.refused), ("not_available", outcomes.notAvailable),
                ("failed", outcomes.failed),
            ].map { MetricSample($0.1, labels: [("method", method), ("outcome", $0.0)]) }
        }
        return [
            MetricFamily(
                "regdns_etcd_requests_total", .counter,
                help: "etcd v2 and v3 API requests, by method and outcome.", samples: samples),
            gauge(
                "regdns_etcd_connections", "Open connections to the etcd port.", counters.connectionsOpen),
            counter(
                "regdns_etcd_connections_over_limit_total",
                "Connections to the etcd port rejected because of the connection limit.",
                counters.connectionsOverLimit),
            counter(
                "regdns_etcd_http2_connections_total",
                "HTTP/2 connections to the etcd port, as used by v3 clients.",
                counters.http2Connections),
            MetricFamily(
                "regdns_etcd_handshakes_failed_total", .counter,
                help: "Failed TLS handshakes on the etcd port, by event.",
                samples: counters.handshakesFailed.sorted { $0.key.rawValue < $1.key.rawValue }.map {
                    MetricSample($0.value, labels: [("event", $0.key.rawValue)])
                }),
            gauge("regdns_etcd_watches", "Open etcd v2 watches.", counters.watches),
            counter(
                "regdns_etcd_watches_refused_total", "etcd v2 watches rejected because of the watch limit.",
                counters.watchesRefused),
            counter(
                "regdns_etcd_watches_cut_total", "etcd v2 watches closed because the client read too slowly.",
                counters.watchesCut),
            gauge(
                "regdns_etcd_v2_history_bytes",
                "Memory used by the etcd v2 event histories of all namespaces, in bytes.",
                counters.historyBytes),
            counter(
                "regdns_etcd_v2_responses_over_limit_total",
                "etcd v2 reads rejected because the response would be too large.", counters.responsesOverLimit),
            counter(
                "regdns_etcd_v2_locks_refused_total",
                "etcd v2 conditional writes rejected because a gossip cluster cannot provide locks.",
                counters.locksRefused),
            counter(
                "regdns_etcd_malformed_requests_total", "Malformed HTTP requests to the etcd port.",
                counters.malformedRequests),
        ] + grpc(counters.grpc) + v3(counters.v3) + (counters.fullKeyspace.map(fullKeyspace) ?? [])
    }

    static func make(_ counts: EtcdTenants.Counts) -> [MetricFamily] {
        [
            gauge(
                "regdns_etcd_tenants", "Namespaces other than the default that are currently loaded for the etcd APIs.",
                counts.open),
            counter(
                "regdns_etcd_tenants_dropped_total",
                "Namespaces unloaded from the etcd APIs to make room for others; they reload on demand.",
                counts.dropped),
            counter(
                "regdns_etcd_tenants_refused_total",
                "etcd API requests rejected because too many namespaces were in use.", counts.refused),
        ]
    }

    private static func fullKeyspace(_ counts: FullKeyspace.Counts) -> [MetricFamily] {
        [
            gauge(
                "regdns_etcd_wide_followed",
                "1 if this node is watching all keys of the etcd store for v2 clients, otherwise 0.",
                counts.isFollowed ? 1 : 0),
            counter(
                "regdns_etcd_wide_starts_total",
                "Times this node started watching all keys of the etcd store.", counts.starts),
            counter(
                "regdns_etcd_wide_refused_total",
                "etcd v2 requests rejected because this node could not watch all keys of the etcd store.",
                counts.refused),
            counter(
                "regdns_etcd_wide_over_limit_total",
                "Times the etcd store had too many keys to watch them all.", counts.overLimit),
        ]
    }

    private static func v3(_ counters: EtcdV3Counters) -> [MetricFamily] {
        [
            gauge(
                "regdns_etcd_v3_watch_streams", "Open etcd v3 watch streams.",
                counters.watchStreams),
            gauge("regdns_etcd_v3_watches", "Open etcd v3 watches.", counters.watchers),
            counter(
                "regdns_etcd_v3_watch_events_total", "Events sent to etcd v3 watches.", counters.watchEvents),
            counter(
                "regdns_etcd_v3_watch_responses_total", "Responses with events sent to etcd v3 watches.",
                counters.watchResponses),
            counter(
                "regdns_etcd_v3_watches_over_limit_total",
                "etcd v3 watches rejected because of the watch limit.", counters.watchersOverLimit),
            counter(
                "regdns_etcd_v3_watches_behind_total",
                "Times an etcd v3 watch fell behind and caught up from the change history.",
                counters.watchersBehind),
            counter(
                "regdns_etcd_v3_watches_compacted_total",
                "etcd v3 watches canceled because the requested revision was compacted.",
                counters.watchersCompacted),
            counter(
                "regdns_etcd_v3_streams_unread_total",
                "etcd v3 streams closed because the client stopped reading.",
                counters.streamsUnread),
            counter(
                "regdns_etcd_v3_locks_refused_total",
                "etcd v3 transactions rejected because a gossip cluster cannot provide locks.",
                counters.locksRefused),
        ]
    }

    private static func grpc(_ counters: GRPCCounters) -> [MetricFamily] {
        let calls = counters.calls.sorted { $0.key.rawValue < $1.key.rawValue }.map {
            MetricSample($0.value, labels: [("code", "\($0.key)")])
        }
        let rejections = [
            ("not_grpc", counters.notCalls), ("message_size", counters.messagesOverLimit),
            ("memory", counters.memoryOverLimit), ("slow_request", counters.deadlinesReceiving),
            ("unread_answer", counters.deadlinesSending),
        ].map { MetricSample($0.1, labels: [("reason", $0.0)]) }
        return [
            MetricFamily(
                "regdns_grpc_calls_total", .counter, help: "Completed etcd v3 gRPC calls, by status.",
                samples: calls),
            gauge("regdns_grpc_calls", "etcd v3 gRPC calls in progress.", counters.callsOpen),
            counter(
                "regdns_grpc_messages_received_total", "gRPC messages received from etcd v3 clients.",
                counters.messagesReceived),
            counter(
                "regdns_grpc_messages_sent_total", "gRPC messages sent to etcd v3 clients.",
                counters.messagesSent),
            MetricFamily(
                "regdns_grpc_calls_refused_total", .counter,
                help: "etcd v3 gRPC calls rejected or aborted, by reason.", samples: rejections),
            MetricFamily(
                "regdns_grpc_connections_cut_total", .counter,
                help: "etcd v3 gRPC connections that the server closed forcibly, by reason.",
                samples: counters.forcedCloses.map { MetricSample($0.count, labels: [("reason", $0.reason)]) }),
        ]
    }

    private static func counter(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily(name, .counter, help: help, value: value)
    }

    private static func gauge(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily(name, .gauge, help: help, value: value)
    }
}
