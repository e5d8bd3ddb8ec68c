import CommandSupport
import HTTPClient
import JSON
import Memberlist
import NIOHTTP1
import Replication
import Settings

/// Replaces the gossip key of a whole cluster.
///
/// The rotation has three steps, and each completes on all members before the next starts. Completed steps are skipped,
/// so running an interrupted rotation again resumes it.
struct KeyRotation: Sendable {
    /// The steps in order. Each raw value is a route under `cluster/keys/`.
    enum Step: String, CaseIterable {
        case install
        case use
        case remove
    }

    /// The result of a completed rotation.
    struct Summary: Sendable {
        let members: [String]
        /// Warnings about members that missed the change or would lose it on restart, with advice.
        let warnings: [String]
    }

    private struct Node {
        let name: String
        let api: APIClient
    }

    /// The timeout for each request.
    private static let requestTimeout: Duration = .seconds(10)
    private static let retryInterval: Duration = .milliseconds(250)
    /// How long to wait for a newly started member to advertise its HTTP port.
    private static let advertiseTimeout: Duration = .seconds(5)

    let new: GossipKey
    let old: [GossipKey]
    /// The servers from `--server`, which supply the member list.
    private let servers: APIClient
    private let onStep: @Sendable (String) -> Void
    /// Called with a progress message before each step on each member.
    var onProgress: @Sendable (String) -> Void = { _ in }
    /// How long to retry a step that a member refuses. Members learn each other's keys by gossip, which takes a few
    /// seconds.
    var retryTimeout: Duration = .seconds(20)

    /// Creates a rotation.
    ///
    /// - Parameters:
    ///   - new: The keys in the new key file. There must be exactly one.
    ///   - servers: The servers from `--server`. Members among them are contacted at these URLs, and the first that
    ///     responds supplies the member list.
    ///   - onStep: Called with a message after each completed step.
    init(
        new: [GossipKey], old: [GossipKey], servers: APIClient, onStep: @escaping @Sendable (String) -> Void
    ) throws(UserError) {
        guard let key = new.first, new.count == 1 else {
            throw UserError(
                what: "--new", why: "expected one key in the file, found \(new.count)",
                remedy: "generate one with 'regdns keygen gossip'")
        }
        self.new = key
        self.old = old.filter { $0 != key }
        guard !self.old.isEmpty else {
            throw UserError(
                what: "--old", why: "the file contains only the key of --new",
                remedy: "pass a copy of the old key file, because each node rewrites its own")
        }
        self.servers = servers
        self.onStep = onStep
    }

    func run() async throws(UserError) -> Summary {
        var nodes = try await nodes()
        var absent: Set<String> = []
        for node in nodes {
            do throws(UserError) {
                try check(await node.api.clusterKeys())
            } catch {
                throw UserError(
                    error.status, what: name(node), why: "\(error.why), so no keys were changed",
                    remedy: error.status == .unreachable ? Self.unreachableRemedy : error.remedy)
            }
        }
        var warnings: [String] = []
        for step in Step.allCases {
            warnings = []
            if step != .install { nodes += await catchUpNewMembers(before: step, besides: nodes) }
            for (index, node) in nodes.enumerated() {
                onProgress("\(step.rawValue) on \(node.name) (member \(index + 1) of \(nodes.count))")
                do throws(UserError) {
                    let keys = try await perform(step, at: node)
                    absent.formUnion(keys.strings("absent_members"))
                    if let text = keys.member("warning")?.stringValue { warnings.append("\(node.name): \(text)") }
                } catch {
                    throw interruptionError(error, step, nodes, at: index)
                }
            }
            onStep("\(completionText(step)) on \(Self.list(nodes))")
        }
        absent.subtract(nodes.map(\.name))
        if !absent.isEmpty {
            warnings.append(
                "\(absent.sorted().joined(separator: ", ")): absent during the rotation; copy the new key to the "
                    + "--gossip-key-file of each node that will return")
        }
        return Summary(members: nodes.map(\.name), warnings: warnings)
    }

    // MARK: One member

    /// Performs `step` on `node` unless it is already done.
    ///
    /// - Returns: The member's keys after the step.
    private func perform(_ step: Step, at node: Node) async throws(UserError) -> JSONValue {
        let deadline = ContinuousClock.now + retryTimeout
        var lastError = UserError(
            .refused, what: node.name, why: "did not confirm the change", remedy: "check the node's log")
        var keys = try await node.api.clusterKeys()
        while let key = pendingKey(step, in: Self.fingerprints(keys)) {
            guard ContinuousClock.now < deadline else { throw lastError }
            do throws(UserError) {
                keys = try await node.api.changeClusterKeys(step.rawValue, key: key.base64)
            } catch {
                guard error.status == .refused, (try? await Task.sleep(for: Self.retryInterval)) != nil else {
                    throw error
                }
                lastError = error
                keys = try await node.api.clusterKeys()
            }
        }
        return keys
    }

    /// Returns the next key that `step` must be applied to, or nil if the step is complete.
    private func pendingKey(_ step: Step, in keys: [String]) -> GossipKey? {
        switch step {
        case .install: keys.contains(new.fingerprint) ? nil : new
        case .use: keys.first == new.fingerprint ? nil : new
        case .remove: old.first { keys.contains($0.fingerprint) }
        }
    }

    /// Throws unless the member's keys can be replaced with the new key.
    private func check(_ keys: JSONValue) throws(UserError) {
        let rows = keys.elements("keys")
        guard !rows.isEmpty else {
            throw UserError(
                .refused, what: "keys", why: "does not encrypt gossip",
                remedy: "restart all nodes with --gossip-key-file")
        }
        guard !rows.contains(where: { $0.member("kind")?.stringValue == "passphrase" }) else {
            throw UserError(
                .refused, what: "keys", why: "derives its keys from a passphrase",
                remedy: "send POST /api/v1/cluster/keys/rotate to one node to switch to the next key")
        }
        let known = Set(([new] + old).map(\.fingerprint))
        if let other = Self.fingerprints(keys).first(where: { !known.contains($0) }) {
            throw UserError(
                .refused, what: "keys", why: "has a key with fingerprint \(other) that is in neither file",
                remedy: "copy it from that node's --gossip-key-file to the --old file")
        }
    }

    /// Returns the fingerprints of the keys, starting with the key used for encryption.
    private static func fingerprints(_ keys: JSONValue) -> [String] {
        keys.member("keys")?.arrayValue?.compactMap { $0.member("fingerprint")?.stringValue } ?? []
    }

    // MARK: All members

    /// Performs the earlier steps on the members that have joined meanwhile, and returns those members. A failure is
    /// not reported here, because the other members refuse `step` while one lags.
    private func catchUpNewMembers(before step: Step, besides known: [Node]) async -> [Node] {
        let all: [Node] = (try? await nodes()) ?? []
        let new: [Node] = all.filter { node in !known.contains { $0.name == node.name } }
        for earlier in Step.allCases.prefix(while: { $0 != step }) {
            for node in new { _ = try? await perform(earlier, at: node) }
        }
        return new
    }

    /// Returns every member that has not left, with a client for its HTTP API.
    private func nodes() async throws(UserError) -> [Node] {
        let deadline = ContinuousClock.now + Self.advertiseTimeout
        while true {
            let members = try await members()
            guard let unadvertised = members.first(where: { $0.api == nil }) else {
                return members.compactMap { name, api in api.map { Node(name: name, api: $0) } }
            }
            guard ContinuousClock.now < deadline, (try? await Task.sleep(for: Self.retryInterval)) != nil else {
                throw UserError(
                    .refused, what: "member \(unadvertised.name)",
                    why: "has no HTTP listener, so no keys were changed",
                    remedy: "start it with --http, then run the same command again")
            }
        }
    }

    /// Returns the current members. `api` is nil for a member that has not advertised an HTTP port.
    private func members() async throws(UserError) -> [(name: String, api: APIClient?)] {
        var members: [JSONValue] = []
        var clientsByName: [String: APIClient] = [:]
        var failure: UserError?
        for client in servers.http.clients {
            let api = api(client)
            do throws(UserError) {
                let seen = try await api.members()
                if members.isEmpty { members = seen }
                let local = seen.first { $0.member("self")?.boolValue == true }
                if let name = local?.member("name")?.stringValue { clientsByName[name] = api }
            } catch {
                failure = failure ?? error
            }
        }
        if members.isEmpty, let failure { throw failure }
        var found: [(name: String, api: APIClient?)] = []
        for member in members where member.member("state")?.stringValue != "left" {
            let name = member.text("name")
            let api = if let api = clientsByName[name] { api } else { try server(of: member, name) }
            found.append((name, api))
        }
        return found
    }

    /// Returns a client for a member that is not listed in `--server`, or nil if it advertises no HTTP port.
    private func server(of member: JSONValue, _ name: String) throws(UserError) -> APIClient? {
        guard member.member("state")?.stringValue != "dead" else {
            throw UserError(
                .refused, what: "member \(name)",
                why: "is dead and could not rejoin with the old key, so no keys were changed",
                remedy: "start it, or remove it with 'regdns members --remove \(name)'")
        }
        guard member.member("role")?.stringValue == "regdns" else {
            throw UserError(
                .refused, what: "member \(name)", why: "is not a regdns node, so no keys were changed",
                remedy: "install, use and remove the key on each node separately, through /api/v1/cluster/keys/")
        }
        guard let url = servers.url(ofMember: member) else { return nil }
        // This passes on the token of `client.yaml` too. A member has the gossip key, and so has full access anyway.
        var client: ServerClient = servers.http.current
        (client.server, client.namespace) = (url, nil)
        return api(client)
    }

    private func api(_ client: ServerClient) -> APIClient {
        var client = client
        client.deadline = Self.requestTimeout
        return APIClient(http: ServerPool(client))
    }

    // MARK: Messages

    private static let unreachableRemedy =
        "make its --http port reachable from this machine, or add its URL to --server, then run the same command again"

    private func name(_ node: Node) -> String { "\(node.name) at \(node.api.http.server)" }

    private static func list(_ nodes: some Collection<Node>) -> String { nodes.map(\.name).joined(separator: ", ") }

    private func completionText(_ step: Step) -> String {
        switch step {
        case .install: "the new key is installed"
        case .use: "the new key is in use"
        case .remove: "the old key is removed"
        }
    }

    /// Adds to `error` which members have completed `step` and which have not.
    private func interruptionError(_ error: UserError, _ step: Step, _ nodes: [Node], at index: Int) -> UserError {
        let before =
            switch step {
            case .install: ""
            case .use: "the new key is installed on all members, and "
            case .remove: "the new key is in use on all members, and "
            }
        let (completed, pending) = (Self.list(nodes[..<index]), Self.list(nodes[index...]))
        let progress = completed.isEmpty ? "on no member yet" : "on \(completed) but not on \(pending)"
        return UserError(
            error.status, what: name(nodes[index]), why: "\(error.why): \(before)\(completionText(step)) \(progress)",
            remedy: error.status == .unreachable
                ? Self.unreachableRemedy : "fix the problem, then run the same command again to resume")
    }
}

extension APIClient {
    /// Returns the server's gossip keys, identified by fingerprint.
    func clusterKeys() async throws(UserError) -> JSONValue {
        try document(await http.send(.GET, "/api/v1/cluster/keys"))
    }

    /// Performs one step of a gossip key rotation on the server.
    ///
    /// - Parameters:
    ///   - step: `install`, `use` or `remove`.
    ///   - key: The key in base64.
    /// - Returns: The server's keys after the change.
    func changeClusterKeys(_ step: String, key: String) async throws(UserError) -> JSONValue {
        let body = JSONValue.object([("key", .string(key))])
        return try document(await http.send(.POST, "/api/v1/cluster/keys/\(step)", json: body.serialized()))
    }
}
