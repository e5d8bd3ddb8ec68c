import APISupport
import EtcdMessages
import GRPC
import HTTPServer
import NIOCore

/// Rejects the etcd calls that read or write keys until the node has loaded its initial state.
///
/// Calls about the node itself (status, members, authentication, health) work from the start.
enum StartupGate {
    static let status = GRPCStatus(.unavailable, "regdns: \(APIError.notReady.detail)")

    /// The response of the v2 keys API.
    static let v2Response: EtcdResponse = {
        let error = V2Error(.overloaded, cause: APIError.notReady.detail)
        return EtcdResponse(
            status: error.httpStatus, contentType: .json, fields: [(.retryAfter, "1")], body: error.json)
    }()

    private static let operationalPrefixes = [
        "/etcdserverpb.Cluster/", "/etcdserverpb.Auth/", "/etcdserverpb.Maintenance/Status",
        "/etcdserverpb.Maintenance/Alarm",
    ]
    private static let healthCheck = "/grpc.health.v1.Health/Check"

    /// Whether the gRPC method at this path has to wait for the initial state.
    static func needsState(_ path: String) -> Bool {
        path != healthCheck && !operationalPrefixes.contains { path.hasPrefix($0) }
    }

    /// Wraps the methods so that they fail with `Unavailable` while loading. The health check reports `NOT_SERVING`.
    static func gating(_ open: GRPCRoutes, until load: InitialLoad) -> GRPCRoutes {
        guard !load.isComplete else { return open }
        var routes = open
        for (path, method) in open.methods {
            let names = path.split(separator: "/").map(String.init)
            guard names.count == 2 else { continue }
            if needsState(path) {
                routes.add(service: names[0], names[1], gating(method, until: load))
            } else if path == healthCheck, case .immediate(let check) = method {
                routes.add(
                    service: names[0], names[1],
                    .immediate { request, call throws(GRPCStatus) in
                        if load.isComplete { return try check(request, call) }
                        var response = EtcdHealthCheckResponse()
                        response.status = .notServing
                        return try Messages.write(response)
                    })
            }
        }
        return routes
    }

    private static func gating(_ method: GRPCMethod, until load: InitialLoad) -> GRPCMethod {
        switch method {
        case .immediate(let handle):
            .immediate { request, call throws(GRPCStatus) in
                guard load.isComplete else { throw status }
                return try handle(request, call)
            }
        case .immediateOrLater(let handle):
            .immediateOrLater { request, call throws(GRPCStatus) in
                guard load.isComplete else { throw status }
                return try handle(request, call)
            }
        case .unary(let handle):
            .unary { request, call async throws(GRPCStatus) in
                guard load.isComplete else { throw status }
                return try await handle(request, call)
            }
        case .streaming(let open):
            .streaming { stream, call throws(GRPCStatus) in
                guard load.isComplete else { throw status }
                return try open(stream, call)
            }
        }
    }
}
