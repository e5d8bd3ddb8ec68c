import GRPC
import HTTPServer
import Metrics

extension EtcdCounters {
    var metrics: [MetricFamily] {
        let samples: [MetricSample] = requests.sorted { $0.key < $1.key }.flatMap { method, outcomes in
            [
                ("served", outcomes.served), ("refused", outcomes.refused), ("not_available", outcomes.notAvailable),
                ("failed", outcomes.failed),
            ].map { MetricSample($0.1, labels: [("method", method), ("outcome", $0.0)]) }
        }
        let labeled: [MetricFamily] = [
            MetricFamily(
                "regdns_etcd_requests_total", .counter,
                help: "etcd v2 and v3 API requests, by method and outcome.", samples: samples),
            .counter(
                "regdns_etcd_handshakes_failed_total", "Failed TLS handshakes on the etcd port, by event.", by: "event",
                handshakesFailed.map { ($0.key.rawValue, $0.value) }.sorted { $0.0 < $1.0 }),
            .counter(
                "regdns_grpc_calls_total", "Completed etcd v3 gRPC calls, by status.", by: "code",
                grpc.calls.sorted { $0.key.rawValue < $1.key.rawValue }.map { ("\($0.key)", $0.value) }),
            .counter(
                "regdns_grpc_connections_cut_total",
                "etcd v3 gRPC connections that the server closed forcibly, by reason.", by: "reason",
                grpc.forcedCloses),
        ]
        let families: [MetricFamily] = labeled + families() + grpc.families() + v3.families()
        guard let fullKeyspace else { return families }
        let followed: MetricFamily = .gauge(
            "regdns_etcd_wide_followed",
            "1 if this node is watching all keys of the etcd store for v2 clients, otherwise 0.",
            fullKeyspace.isFollowed ? 1 : 0)
        return families + [followed] + fullKeyspace.families()
    }
}
