import APISupport
import Basics
import FeatureAPI
import HTTPServer
import JSON
import RegistryStore

/// The routes that report the traffic of the whole cluster.
struct TrafficAPI: Sendable {
    static let topic: String = "traffic"

    /// Nil with `--traffic-stats off`.
    private let reporter: NodeReporter?
    private let peers: PeerRequests

    init(reporter: NodeReporter?, peers: @escaping @Sendable () async -> [ClusterPeer]) {
        self.reporter = reporter
        self.peers = PeerRequests(topic: Self.topic, peers: peers)
    }

    func addRoutes(to routes: inout RouteTable<Operation>) {
        let clients = Operation("ListServiceClients", access: .tenant, handle: clients)
        routes.add(.get, "/api/v1/services/{name}/clients", clients.cancelOnDisconnect.alsoForScopedTokens)
        let traffic = Operation("GetTraffic", access: .tenant, handle: traffic)
        routes.add(.get, "/api/v1/traffic", traffic.cancelOnDisconnect.alsoForScopedTokens.alsoForOperators)
    }

    private func clients(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let parameters: [String: String] = try Self.parameters(of: invocation, allowing: ["limit"])
        let limit: Int = try Self.limit(parameters, default: ClientReport.maxLimit, max: ClientReport.maxLimit)
        let (reporter, service) = (try requireReporter(), invocation.parameters[0])
        var report: ClientReport = reporter.clients(of: service, in: invocation.namespace, limit: limit)
        let request: JSONValue = [
            "service": .string(service), "namespace": .string(invocation.namespace.tenant), "limit": .integer(limit),
        ]
        report.coverage.unavailable = await askPeers(request) { json in
            guard let other = ClientReport(json) else { return false }
            report.merge(other, limit: limit)
            return true
        }
        return .json(.ok, report.json)
    }

    private func traffic(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let parameters: [String: String] = try Self.parameters(
            of: invocation, allowing: invocation.visibility == .all ? ["limit", "ns"] : ["limit"])
        let limit: Int = try Self.limit(parameters, default: 20, max: TrafficReport.maxLimit)
        let (reporter, viewer) = (try requireReporter(), Viewer(invocation, selected: parameters["ns"]))
        var report: TrafficReport = reporter.traffic(for: viewer)
        let request: JSONValue = [
            "namespace": viewer.namespace.map { .string($0.tenant) } ?? .null, "level": .integer(viewer.level.rawValue),
            "end": .integer(Int(report.end)),
        ]
        report.coverage.unavailable = await askPeers(request) { json in
            guard let other = TrafficReport(json) else { return false }
            report.merge(other)
            return true
        }
        report.truncate(to: limit)
        return .json(.ok, report.json)
    }

    private func askPeers(_ request: JSONValue, accept: (JSONValue) -> Bool) async -> [PeerRequests.Failure] {
        await peers.send(request.serialized()) { (try? JSONValue.parse($0)).map(accept) ?? false }.map { node, reason in
            let hasNoHandler: Bool = reason == ClusterPeer.reasonWithoutHandler(for: Self.topic)
            return (node, hasNoHandler ? "it has --traffic-stats off, or runs an earlier release" : reason)
        }
    }

    /// Returns this node's part of a report. The response is empty if the request is invalid.
    func respond(toPeer bytes: [UInt8]) -> [UInt8] {
        guard let reporter, let request = try? JSONValue.parse(bytes, maxValues: 100) else { return [] }
        let namespace: Namespace? = request.member("namespace")?.stringValue.map { Namespace($0) }
        if let service = request.member("service")?.stringValue, let namespace {
            let limit: Int = min(max(request.count("limit"), 1), ClientReport.maxLimit)
            return reporter.clients(of: service, in: namespace, limit: limit).json.serialized()
        }
        guard let level = Audience.Level(rawValue: request.count("level")) else { return [] }
        return reporter.traffic(for: Viewer(namespace: namespace, level: level), end: Int64(request.count("end")))
            .json.serialized()
    }

    private func requireReporter() throws(APIError) -> NodeReporter {
        if let reporter { return reporter }
        throw APIError(.notImplemented, "Lookups are not recorded", detail: "this server runs with --traffic-stats off")
    }

    private static func parameters(of invocation: Invocation, allowing names: [String]) throws(APIError)
        -> [String: String]
    {
        guard let items = URLText.queryItems(invocation.call.query ?? "") else {
            throw APIError(.badRequest, "Malformed query", detail: "query: \(URLText.invalidEncodingDetail)")
        }
        if let unknown = items.first(where: { !names.contains($0.name) }) {
            throw APIError(
                .badRequest, "Malformed query",
                detail: "query: unknown parameter \(PlainText.quoted(unknown.name)), expected "
                    + names.joined(separator: " or "))
        }
        return Dictionary(items.filter { !$0.value.isEmpty }.map { ($0.name, $0.value) }) { _, last in last }
    }

    private static func limit(_ parameters: [String: String], default standard: Int, max: Int) throws(APIError) -> Int {
        guard let text = parameters["limit"] else { return standard }
        if let limit = Int(text), 1...max ~= limit { return limit }
        throw APIError(.badRequest, "Malformed query", detail: "limit: \(PlainText.quoted(text)), expected 1 to \(max)")
    }
}
