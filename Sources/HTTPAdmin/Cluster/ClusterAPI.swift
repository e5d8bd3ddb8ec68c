package import APISupport
import Basics
package import FeatureAPI
package import HTTPServer
import JSON
import RegistryStore

/// `/api/v1/cluster/…`: cluster membership, replication state and administration.
///
/// On a multi-tenant server these routes require operator access. Without gossip they all return 409.
package struct ClusterAPI: Sendable {
    package struct Settings: Sendable {
        /// The maximum number of addresses in one join.
        package var addresses = 64
        /// The maximum size of a request body.
        package var bodyBytes = 16_384
        package var feed = EventFeed.Settings()
        package init() {}
    }

    private let control: any ClusterControl
    private let counters: HTTPCounters
    private let settings: Settings
    private let differingSettings: @Sendable () -> [String: [String]]

    /// - Parameter differingSettings: See `StatusProviders.differingSettings`.
    package init(
        control: any ClusterControl, counters: HTTPCounters, settings: Settings = Settings(),
        differingSettings: @escaping @Sendable () -> [String: [String]] = { [:] }
    ) {
        self.differingSettings = differingSettings
        self.control = control
        self.counters = counters
        self.settings = settings
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        func add(
            _ method: RequestMethod, _ path: String, _ name: String,
            _ handle: @escaping @Sendable (Invocation) async throws(APIError) -> HTTPResponse
        ) {
            let operation = Operation("Cluster\(name)", access: .tenant) { invocation throws(APIError) in
                try check(invocation)
                return try await handle(invocation)
            }
            routes.add(method, "/api/v1/cluster/" + path, operation.forOperators.operational)
        }
        add(.get, "members", "Members") { _ throws(APIError) in try await members() }
        add(.get, "sync", "Sync") { _ throws(APIError) in try await sync() }
        add(.post, "join", "Join") { invocation throws(APIError) in try await join(invocation.call) }
        add(.post, "leave", "Leave") { _ throws(APIError) in try await leave() }
        add(.post, "force-leave/{node}", "ForceLeave") { invocation throws(APIError) in
            try await forceLeave(invocation.parameters[0])
        }
        add(.get, "keys", "Keys") { _ throws(APIError) in try await keys() }
        add(.post, "keys/install", "KeysInstall") { invocation throws(APIError) in
            try await change(.install(key(of: invocation.call)))
        }
        add(.post, "keys/use", "KeysUse") { invocation throws(APIError) in
            try await change(.use(key(of: invocation.call)))
        }
        add(.post, "keys/remove", "KeysRemove") { invocation throws(APIError) in
            try await change(.remove(key(of: invocation.call)))
        }
        add(.post, "keys/rotate", "KeysRotate") { _ throws(APIError) in try await rotate() }
        add(.get, "preserve", "Preserves") { _ throws(APIError) in try await preserves() }
        add(.put, "preserve", "Preserve") { invocation throws(APIError) in try await preserve(invocation.call) }
        add(.post, "verify", "Verify") { _ throws(APIError) in try await verify() }
        add(.post, "complete", "Complete") { _ throws(APIError) in
            try await callCluster { control throws(ClusterError) in try await control.declareComplete() }
            return Self.done
        }
        add(.get, "events", "Events") { _ throws(APIError) in try await events() }
    }

    private func check(_ invocation: Invocation) throws(APIError) {
        guard invocation.call.body.count <= settings.bodyBytes else {
            throw APIError(
                .contentTooLarge, "Malformed request",
                detail: "body: \(invocation.call.body.count) bytes, expected at most \(settings.bodyBytes)")
        }
    }

    // MARK: Members

    private func members() async throws(APIError) -> HTTPResponse {
        let members = try await callCluster { control throws(ClusterError) in try await control.members() }
        let differences: [String: [String]] = differingSettings()
        return .json(.ok) { json in
            json.name("members")
            json.beginArray()
            for member in members {
                json.beginObject()
                member.write(into: &json)
                if let names = differences[member.name] { json.member("differing_settings", names) }
                json.endObject()
            }
            json.endArray()
        }
    }

    private func join(_ call: HTTPCall) async throws(APIError) -> HTTPResponse {
        let body = try JSONMembers(parsing: call.body, failure: Self.malformed)
        let addresses = try body.strings("addresses") ?? []
        guard (1...settings.addresses).contains(addresses.count) else {
            throw Self.malformed.with(
                detail: "addresses: expected 1 to \(settings.addresses) HOST:PORT values, got \(addresses.count)")
        }
        let result = try await callCluster { control throws(ClusterError) in try await control.join(addresses) }
        return .json(result.joined.isEmpty ? .badGateway : .ok) { json in
            if result.joined.isEmpty {
                let suffix = result.isMember ? "" : "; this node has not rejoined the cluster"
                json.member("Error", "No node responded at these addresses" + suffix)
            }
            json.member("dialled", Int64(result.dialled))
            json.member("joined", result.joined)
            if result.joined.isEmpty { json.member("detail", "addresses: none of them is reachable") }
        }
    }

    private func leave() async throws(APIError) -> HTTPResponse {
        try await callCluster { control throws(ClusterError) in try await control.leave() }
        return Self.done
    }

    private func forceLeave(_ name: String) async throws(APIError) -> HTTPResponse {
        try await callCluster { control throws(ClusterError) in try await control.forceLeave(name) }
        return Self.done
    }

    private func events() async throws(APIError) -> HTTPResponse {
        let streamSlot = try StreamSlot(counters, limit: settings.feed.streams)
        let events = try await callCluster { control throws(ClusterError) in try await control.events() }
        let heartbeat = settings.feed.heartbeat
        return HTTPResponse(
            status: .ok, headers: EventEncoder.headers,
            body: .stream { send in
                // No event is missed after this one, so a client can now safely list the members.
                try await send(EventEncoder.event("ready", id: nil) { _ in })
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { for await event in events { try await send(Self.text(event)) } }
                    group.addTask {
                        while true {
                            try await Task.sleep(for: heartbeat)
                            try await send(EventEncoder.heartbeat)
                        }
                    }
                    defer { group.cancelAll() }
                    try await group.next()
                }
                _ = streamSlot
            })
    }

    private static func text(_ event: ClusterEvent) -> [UInt8] {
        EventEncoder.event(event.name, id: nil) { json in
            json.member("node", event.node)
            if !event.detail.isEmpty { json.member("detail", event.detail) }
            guard let member = event.member else { return }
            json.name("member")
            json.beginObject()
            member.write(into: &json)
            json.endObject()
        }
    }

    // MARK: Keys

    private func keys() async throws(APIError) -> HTTPResponse {
        let keys = try await callCluster { control throws(ClusterError) in try await control.keys() }
        return .json(.ok) { json in
            json.name("encrypted")
            json.bool(!keys.keys.isEmpty)
            json.member("epoch", Int64(keys.epoch))
            json.name("kept")
            json.bool(keys.loss == nil)
            if let loss = keys.loss { json.member("warning", loss) }
            if !keys.absentMembers.isEmpty {
                json.name("absent_members")
                json.beginArray()
                for name in keys.absentMembers { json.string(name) }
                json.endArray()
            }
            json.name("keys")
            json.beginArray()
            for key in keys.keys {
                json.beginObject()
                json.member("kind", key.kind.rawValue)
                json.member("fingerprint", key.fingerprint)
                json.name("primary")
                json.bool(key.isPrimary)
                json.endObject()
            }
            json.endArray()
        }
    }

    private func key(of call: HTTPCall) throws(APIError) -> [UInt8] {
        let body = try JSONMembers(parsing: call.body, failure: Self.malformed)
        // Never echo the key in an error.
        guard let text = body.secret("key"), let key = Base64Text.decode(text.utf8), [16, 24, 32].contains(key.count)
        else { throw Self.malformed.with(detail: "key: expected 16, 24 or 32 bytes in base64") }
        return key
    }

    private func change(_ change: ClusterKeyChange) async throws(APIError) -> HTTPResponse {
        try await callCluster { control throws(ClusterError) in try await control.changeKeys(change) }
        return try await keys()
    }

    private func rotate() async throws(APIError) -> HTTPResponse {
        let epoch = try await callCluster { control throws(ClusterError) in try await control.rotateKeys() }
        return .json(.ok) { $0.member("epoch", Int64(epoch)) }
    }

    // MARK: Replication

    private func sync() async throws(APIError) -> HTTPResponse {
        let sync = try await callCluster { control throws(ClusterError) in try await control.sync() }
        return .json(.ok) { sync.write(into: &$0) }
    }

    private func verify() async throws(APIError) -> HTTPResponse {
        let result = try await callCluster { control throws(ClusterError) in try await control.verify() }
        return .json(.ok) { result.write(into: &$0) }
    }

    private func preserves() async throws(APIError) -> HTTPResponse {
        let isOn = try await callCluster { control throws(ClusterError) in try await control.preserves() }
        return .json(.ok) { json in
            json.name("on")
            json.bool(isOn)
        }
    }

    private func preserve(_ call: HTTPCall) async throws(APIError) -> HTTPResponse {
        let body = try JSONMembers(parsing: call.body, failure: Self.malformed)
        guard let isOn = try body.bool("on") else {
            throw Self.malformed.with(detail: "on: missing; expected true or false")
        }
        try await callCluster { control throws(ClusterError) in try await control.preserve(isOn) }
        return try await preserves()
    }

    // MARK: Errors

    private static let malformed = APIError(.badRequest, "Malformed request", detail: "body: not a valid request")
    private static let done = HTTPResponse.json(.ok) { _ in }

    private func callCluster<Value: Sendable>(
        _ clusterCall: @Sendable (any ClusterControl) async throws(ClusterError) -> Value
    ) async throws(APIError) -> Value {
        do throws(ClusterError) {
            return try await clusterCall(control)
        } catch {
            throw APIError(error)
        }
    }
}

extension APIError {
    /// Maps a cluster error to an HTTP status and message.
    init(_ error: ClusterError) {
        switch error {
        case .off:
            self.init(
                .conflict, "This node is not in a cluster: start it with --gossip IP:PORT", detail: "gossip is disabled"
            )
        case .left:
            self.init(
                .conflict, "This node has left the cluster: rejoin with POST /api/v1/cluster/join",
                detail: "the node has left")
        case .refused(let reason): self.init(.conflict, "The cluster rejected the request", detail: reason)
        case .unknownMember(let name):
            self.init(.notFound, "Member not found", detail: "node: no member is named \"\(name)\"")
        case .invalid(let field, let value, let expected):
            let shown = value.map { "\"\($0.prefix(60))\", " } ?? ""
            self.init(.badRequest, "Malformed request", detail: "\(field): \(shown)expected \(expected)")
        case .unavailable(let reason): self.init(.serviceUnavailable, "The cluster is not available", detail: reason)
        }
    }
}
