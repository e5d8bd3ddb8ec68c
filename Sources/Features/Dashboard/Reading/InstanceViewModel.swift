import APISupport
import DNSServer
import HTTPServer
import JSON
import RegistryStore

/// An instance prepared for display: its API document and its remaining lease.
struct InstanceViewModel: Sendable {
    enum Lease: Sendable {
        /// The instance has no lease: it stays until it is deleted, or for as long as its source lists it.
        case none
        /// The remaining time and the full length of the lease, in milliseconds.
        case running(left: Int64, length: Int64)
        /// The lease is suspended because the instance was taken out of service.
        case paused

        init(_ info: LeaseInfo?) {
            if let info, let left = info.remainingMilliseconds, !info.isSuspended {
                self = .running(left: max(left, 0), length: max(info.lengthMilliseconds, 1))
            } else {
                self = info == nil ? .none : .paused
            }
        }
    }

    let entry: Entry
    let lease: Lease
    let displayStatus: StatusViewModel
    /// The lease's owner node, or the nodes that see the instance at its source. Empty if no node is specific to it.
    let nodes: String
    /// The instance as the HTTP API returns it.
    private let document: JSONValue
    /// Changes the status if the instance was registered through a compatible API that supports it.
    private let statusEditor: (any InstanceStatusEditor)?

    private static let fields =
        "service_name,ttl,status,metadata,last_heartbeat,tags,dns_reason,dns_names,key,"
        + "priority,weight,locality,text,ttl_answer,checks,owner_status"

    /// Returns nil if the instance does not exist.
    ///
    /// - Parameter routing: That of the instance's service, if the caller has already read it.
    init?(
        _ id: String, in namespace: Namespace, dashboard: DashboardAPI, routing: ServiceRouting? = nil
    ) async throws(APIError) {
        let (registry, api) = (dashboard.registry, dashboard.api)
        let target = "/api/v1/instances/\(URLText.encodePathSegment(id))?fields=\(Self.fields)"
        do throws(APIError) {
            document = try await api.document(target, in: namespace)
        } catch {
            if error.status == .notFound { return nil }
            throw error
        }
        guard let entry = registry.entry(namespace: namespace, id: id) else { return nil }
        self.entry = entry
        let routing: ServiceRouting = routing ?? dashboard.routing(of: entry.indexedService ?? "", in: namespace)
        let viewed: Entry = dashboard.withheld().viewed(entry)
        displayStatus = StatusViewModel(viewed, routing[viewed], unresolvedReason: document.text("dns_reason"))
        statusEditor = dashboard.statusEditors.first { $0.instanceOrigin == entry.sourceName }
        let info = entry.isFromSource ? nil : registry.leaseInfo(of: entry)
        lease = Lease(info)
        nodes = entry.sourceOrigin?.witnesses.joined(separator: ", ") ?? info?.ownerNode ?? ""
    }

    var id: String { document.text("id") }
    var service: String { document.text("service_name") }
    /// The status that the APIs report.
    var status: String { document.member("status")?.stringValue ?? "UP" }
    /// The status that applies when the instance is neither critical nor drained.
    var ownerStatus: String { document.text("owner_status") }
    var endpoint: String { document.member("endpoint")?.member("value")?.stringValue ?? "" }
    var endpointType: String { document.member("endpoint")?.member("type")?.stringValue ?? "" }
    var tags: [String] { document.strings("tags") }
    /// The DNS names that resolve to this instance.
    var names: [String] { document.strings("dns_names") }
    /// Why the instance does not resolve.
    var unresolvedReason: String { document.text("dns_reason") }
    var metadata: JSONValue? { document.member("metadata") }
    /// The optional DNS fields that are set, by their API names.
    var optionalDNSFields: [(name: String, value: JSONValue)] {
        ["priority", "weight", "locality", "text", "ttl_answer"].compactMap { name in
            document.member(name).map { (name, document.member("zero_\(name)") == nil ? $0 : .integer(0)) }
        }
    }
    var key: String { document.text("key") }
    /// The time of the last heartbeat in RFC 3339; empty without a lease.
    var lastHeartbeat: String {
        if case .none = lease { "" } else { document.text("last_heartbeat") }
    }

    // MARK: Actions

    /// The statuses that the dashboard can set; empty if something else controls the status.
    var statuses: [String] {
        if entry.isFromSource { return [] }
        return entry.sourceName == "api"
            ? ["UP", "STARTING", "OUT_OF_SERVICE"] : statusEditor?.selectableStatuses ?? []
    }

    /// A hint that says where to make changes that the dashboard cannot make; nil if there are none.
    var editHint: String? {
        if let catalog = entry.sourceOrigin {
            return "This instance was discovered from \(catalog.source) and can only be changed there. "
                + "You can drain it here."
        }
        return switch entry.sourceName {
        case "etcd": "An etcd client wrote this instance. You can drain or deregister it here, but not set its status."
        case "consul": "Consul health checks determine the status of this instance. You can drain or deregister it."
        default: nil
        }
    }

    var canBeDeregistered: Bool { !entry.isFromSource }

    /// Sets the status through the API that registered the instance.
    func change(to status: String, _ api: InternalDispatcher) async throws(APIError) {
        let namespace = entry.namespace
        if let statusEditor { return try await statusEditor.setStatus(status, service: service, id: id, in: namespace) }
        var json = JSONWriter()
        json.beginObject()
        for name in ["service_name", "endpoint", "ttl", "metadata", "tags", "checks", "zero_priority", "zero_weight"] {
            if let value = document.member(name) { json.member(name, json: value) }
        }
        for (name, value) in optionalDNSFields { json.member(name, json: value) }
        if entry.lease == nil { json.member("lease", "never") }
        json.member("status", status)
        json.endObject()
        let target = "/api/v1/instances/\(URLText.encodePathSegment(id))"
        _ = try await api.send(.put, target, in: namespace, body: json.bytes)
    }

    func deregister(_ api: InternalDispatcher) async throws(APIError) {
        let target = "/api/v1/instances/\(URLText.encodePathSegment(id))"
        _ = try await api.send(.delete, target, in: entry.namespace)
    }
}

extension InternalDispatcher {
    func drain(_ target: DrainRecord.Target, reason: String, in namespace: Namespace) async throws(APIError) {
        let body: [UInt8] = JSONValue.object([("reason", .string(reason))]).serialized()
        _ = try await send(.put, Self.path(of: target), in: namespace, body: body)
    }

    func undrain(_ target: DrainRecord.Target, in namespace: Namespace) async throws(APIError) {
        _ = try await send(.delete, Self.path(of: target), in: namespace)
    }

    private static func path(of target: DrainRecord.Target) -> String {
        switch target {
        case .instance(let id): "/api/v1/instances/\(URLText.encodePathSegment(id))/drain"
        case .host(let host): "/api/v1/hosts/\(URLText.encodePathSegment(host.text))/drain"
        }
    }

    /// Sends a GET request and parses the response as JSON.
    func document(
        _ target: String, in namespace: Namespace = .default, from origin: HTTPCall.Origin = HTTPCall.Origin()
    ) async throws(APIError) -> JSONValue {
        let response = try await send(.get, target, in: namespace, from: origin)
        do throws(JSONError) {
            return try JSONValue.parse(response.bytes)
        } catch {
            throw APIError(.internalServerError, "Cannot parse the API response", detail: "\(target): \(error)")
        }
    }
}
