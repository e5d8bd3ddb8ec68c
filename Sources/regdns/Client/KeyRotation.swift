import HTTPClient
import JSON
import Memberlist
import RegistryStore
import Replication

/// A new gossip key for a whole cluster, in three steps, each done at all members before the next. What is done already
/// is left as it is, so that a rotation that was stopped is gone on with by another one.
struct KeyRotation: Sendable {
    /// The routes below `cluster/keys/`, in order.
    enum Step: String, CaseIterable {
        case install
        case use
        case remove
    }

    /// How it ended.
    struct End: Sendable {
        let members: [String]
        /// What a restart of some member would forget, and what to do.
        let warnings: [String]
    }

    private struct Node {
        let name: String
        let api: APIClient
    }

    /// How long a server may take for an answer.
    private static let answerTime: Duration = .seconds(10)
    private static let pause: Duration = .milliseconds(250)
    /// How long after its start a member may take to tell the others where its server is.
    private static let tellingTime: Duration = .seconds(5)

    let new: GossipKey
    let old: [GossipKey]
    private let entry: APIClient
    private let tell: @Sendable (String) -> Void
    /// Gets what is about to be done, member by member.
    var watch: @Sendable (String) -> Void = { _ in }
    /// How long a member may refuse a step: they hear of each other's keys by gossip, within seconds.
    var patience: Duration = .seconds(20)

    /// - Parameters:
    ///   - new: of the new key's file.
    ///   - entry: servers of the cluster; each is called there, and one of them is asked for the members.
    ///   - tell: gets a line for each step that is done.
    init(
        new: [GossipKey], old: [GossipKey], entry: APIClient, tell: @escaping @Sendable (String) -> Void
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
        self.entry = entry
        self.tell = tell
    }

    func run() async throws(UserError) -> End {
        let nodes = try await nodes()
        for node in nodes {
            do throws(UserError) {
                try check(try await node.api.clusterKeys())
            } catch {
                throw UserError(
                    error.status, what: name(node), why: "\(error.why), so no keys were changed",
                    remedy: error.status == .unreachable ? Self.reachable : error.remedy)
            }
        }
        var warnings: [String] = []
        for step in Step.allCases {
            warnings = []
            for (place, node) in nodes.enumerated() {
                watch("\(step.rawValue) on \(node.name) (member \(place + 1) of \(nodes.count))")
                do throws(UserError) {
                    let keys = try await take(step, at: node)
                    if let text = keys.member("warning")?.stringValue { warnings.append("\(node.name): \(text)") }
                } catch {
                    throw stopped(error, step, nodes, at: place)
                }
            }
            tell("\(done(step)) on \(Self.list(nodes))")
        }
        return End(members: nodes.map(\.name), warnings: warnings)
    }

    // MARK: One member

    /// Takes the step unless it is taken.
    ///
    /// - Returns: the member's keys, in which it is.
    private func take(_ step: Step, at node: Node) async throws(UserError) -> JSONValue {
        let deadline = ContinuousClock.now + patience
        var refusal = UserError(
            .refused, what: node.name, why: "did not confirm the change", remedy: "check the node's log")
        var keys = try await node.api.clusterKeys()
        while let key = open(step, in: Self.fingerprints(keys)) {
            guard ContinuousClock.now < deadline else { throw refusal }
            do throws(UserError) {
                keys = try await node.api.changeClusterKeys(step.rawValue, key: key.base64)
            } catch {
                guard error.status == .refused, (try? await Task.sleep(for: Self.pause)) != nil else { throw error }
                refusal = error
                keys = try await node.api.clusterKeys()
            }
        }
        return keys
    }

    /// The key that the step has still to be taken with; nil when it is done.
    private func open(_ step: Step, in keys: [String]) -> GossipKey? {
        switch step {
        case .install: keys.contains(new.fingerprint) ? nil : new
        case .use: keys.first == new.fingerprint ? nil : new
        case .remove: old.first { keys.contains($0.fingerprint) }
        }
    }

    /// Whether the member's keys are such that the new one can take their place.
    private func check(_ keys: JSONValue) throws(UserError) {
        let rows = keys.member("keys")?.arrayValue ?? []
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

    /// The one that encrypts first.
    private static func fingerprints(_ keys: JSONValue) -> [String] {
        keys.member("keys")?.arrayValue?.compactMap { $0.member("fingerprint")?.stringValue } ?? []
    }

    // MARK: All members

    /// All that are there, each with the way to its server.
    private func nodes() async throws(UserError) -> [Node] {
        let deadline = ContinuousClock.now + Self.tellingTime
        while true {
            let members = try await members()
            guard let silent = members.first(where: { $0.api == nil }) else {
                return members.compactMap { name, api in api.map { Node(name: name, api: $0) } }
            }
            guard ContinuousClock.now < deadline, (try? await Task.sleep(for: Self.pause)) != nil else {
                throw UserError(
                    .refused, what: "member \(silent.name)",
                    why: "has no HTTP listener, so no keys were changed",
                    remedy: "start it with --http, then run the same command again")
            }
        }
    }

    /// All that are there now; without a way to its server who has told the others of none.
    private func members() async throws(UserError) -> [(name: String, api: APIClient?)] {
        var members: [JSONValue] = []
        var named: [String: APIClient] = [:]
        var failure: UserError?
        for client in entry.http.clients {
            let api = api(client)
            do throws(UserError) {
                let seen = try await api.members()
                if members.isEmpty { members = seen }
                let own = seen.first { $0.member("self")?.boolValue == true }
                if let name = own?.member("name")?.stringValue { named[name] = api }
            } catch {
                failure = failure ?? error
            }
        }
        if members.isEmpty, let failure { throw failure }
        var found: [(name: String, api: APIClient?)] = []
        for member in members where member.member("state")?.stringValue != "left" {
            let name = member.member("name")?.stringValue ?? ""
            let api = if let api = named[name] { api } else { try server(of: member, name) }
            found.append((name, api))
        }
        return found
    }

    /// The server of a member that `--server` does not name; nil if the member tells of none.
    private func server(of member: JSONValue, _ name: String) throws(UserError) -> APIClient? {
        guard member.member("state")?.stringValue != "dead" else {
            throw UserError(
                .refused, what: "member \(name)",
                why: "is dead and could not rejoin with the old key, so no keys were changed",
                remedy: "start it, or remove it with POST /api/v1/cluster/force-leave/\(PercentEncoding.part(name))")
        }
        guard member.member("role")?.stringValue == "regdns" else {
            throw UserError(
                .refused, what: "member \(name)", why: "is not a regdns node, so no keys were changed",
                remedy: "install, use and remove the key on each node separately, through /api/v1/cluster/keys/")
        }
        guard let text = member.member("address")?.stringValue, case .address(let gossip)? = try? Seed(text),
            let port = member.member("metadata")?.member("a")?.stringValue.flatMap({ UInt16($0) }),
            let address = GossipAddress(ip: gossip.ip, port: port)
        else { return nil }
        // Nodes of one cluster speak alike; the address is all that they tell each other.
        let scheme = entry.http.server.origin.isSecure ? "https" : "http"
        let known = entry.http.current
        return api(ServerClient(server: try ServerURL("\(scheme)://\(address)"), token: known.token, tls: known.tls))
    }

    private func api(_ client: ServerClient) -> APIClient {
        var client = client
        client.deadline = Self.answerTime
        return APIClient(http: ServerPool(client))
    }

    // MARK: Words

    private static let reachable =
        "make its --http port reachable from this machine, or add its URL to --server, then run the same command again"

    private func name(_ node: Node) -> String { "\(node.name) at \(node.api.http.server)" }

    private static func list(_ nodes: some Collection<Node>) -> String { nodes.map(\.name).joined(separator: ", ") }

    private func done(_ step: Step) -> String {
        switch step {
        case .install: "the new key is installed"
        case .use: "the new key is in use"
        case .remove: "the old key is removed"
        }
    }

    /// What is done and what is not, when a member stops it.
    private func stopped(_ error: UserError, _ step: Step, _ nodes: [Node], at place: Int) -> UserError {
        let before =
            switch step {
            case .install: ""
            case .use: "the new key is installed on all members, and "
            case .remove: "the new key is in use on all members, and "
            }
        let (ready, late) = (Self.list(nodes[..<place]), Self.list(nodes[place...]))
        let places = ready.isEmpty ? "on no member yet" : "on \(ready) but not on \(late)"
        return UserError(
            error.status, what: name(nodes[place]), why: "\(error.why): \(before)\(done(step)) \(places)",
            remedy: error.status == .unreachable
                ? Self.reachable : "fix the problem, then run the same command again to resume")
    }
}
