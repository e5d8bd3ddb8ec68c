package import FeatureAPI
import HTTPServer
package import Memberlist
import RegistryStore
package import Replication
import Synchronization

/// The replication operations behind the cluster API.
package protocol ReplicationControl: Sendable {
    /// Returns this node's replication state: its hashes, peers and queues.
    func sync() async throws(ClusterError) -> ClusterSync
    /// Compares this node's data with that of each peer.
    func verify() async throws(ClusterError) -> ClusterVerification
    /// Whether self-preservation (`--preservation`) is enabled. `preserve` turns it on or off.
    func preserves() async throws(ClusterError) -> Bool
    func preserve(_ isOn: Bool) async throws(ClusterError)
}

/// Implements the cluster API on top of the gossip node.
package struct GossipControl: ClusterControl {
    package let service: GossipService
    package let data: any ReplicationControl

    private var node: GossipNode { service.node }

    // MARK: Members

    package func members() async throws(ClusterError) -> [ClusterMember] {
        let view = try await view()
        return view.members.map { member in
            var clusterMember = ClusterMember(member, now: view.now, unixNow: service.clock.unixMilliseconds())
            clusterMember.isSelf = member.name == node.name
            if clusterMember.isSelf, member.state == .alive { clusterMember.isReady = service.isReady }
            clusterMember.roundTripMilliseconds = view.roundTrips[member.name].map { Double($0) / 1_000 }
            return clusterMember
        }
    }

    package func join(_ addresses: [String]) async throws(ClusterError) -> ClusterJoin {
        var targets: [GossipAddress] = []
        for text in addresses {
            // An invalid address and one that does not resolve produce the same error.
            let found = try? await service.lookup.addresses(of: try Seed(text))
            guard let found, !found.isEmpty else {
                throw .invalid(
                    field: "addresses", value: text, expected: "HOST:PORT with a host that resolves")
            }
            targets += found.filter { !targets.contains($0) }
        }
        let dialled = targets
        let wasMember = service.phase == .joined
        let joined =
            wasMember
            ? try await perform { node throws(GossipNodeError) in try await node.join(dialled) }
            : try await service.rejoinCluster(by: dialled)
        return ClusterJoin(
            dialled: dialled.count, joined: joined.sorted().map(\.description),
            isMember: wasMember || !joined.isEmpty)
    }

    package func leave() async throws(ClusterError) {
        await service.flushWrites()
        try await service.leave()
    }

    package func forceLeave(_ name: String) async throws(ClusterError) {
        guard service.phase == .joined else { throw .left }
        let name = NodeName(name)
        let view = try await view()
        if let member = view.members.first(where: { $0.name == name }), member.state != .dead, member.state != .left {
            throw .refused("\(name) is \(member.state); only a dead member can be forced to leave")
        }
        try await perform { node throws(GossipNodeError) in try await node.forceLeave(name) }
    }

    package func events() async throws(ClusterError) -> any AsyncSequence<ClusterEvent, Never> & Sendable {
        let clock = service.clock
        let events = try await perform { node throws(GossipNodeError) in try await node.events() }
        return events.compactMap { event in
            ClusterEvent(event, now: clock.monotonicMilliseconds(), unixNow: clock.unixMilliseconds())
        }
    }

    // MARK: Keys

    package func keys() async throws(ClusterError) -> ClusterKeys {
        let chain = try await view().keys
        let keys = chain.sources.enumerated().map { index, source in
            let kind: ClusterKeys.Key.Kind = if case .key = source { .key } else { .passphrase }
            return ClusterKeys.Key(
                kind: kind, fingerprint: KeyChain.fingerprint(of: source), isPrimary: index == 0)
        }
        var result = ClusterKeys(keys: keys, epoch: chain.epoch, loss: service.keyManager.restartWarning(for: chain))
        let now: Milliseconds = service.clock.monotonicMilliseconds()
        result.absentMembers = Set(service.absentMembers.withLock { $0.names(now: now) })
            .union(service.expectedMembers.withLock { $0.names(now: now) }).sorted()
        return result
    }

    /// Each rotation step is refused until all members have completed the previous one. Otherwise they could not
    /// decrypt each other's gossip.
    package func changeKeys(_ change: ClusterKeyChange) async throws(ClusterError) {
        guard service.keyManager.begin() else {
            throw .unavailable("another gossip key change is in progress; try again in a few seconds")
        }
        defer { service.keyManager.end() }
        let view = try await view()
        guard !view.keys.isEmpty else {
            throw .refused("gossip is not encrypted; to enable encryption, restart all nodes with --gossip-key")
        }
        switch change {
        case .install(let bytes): try await service.change(.install(source(bytes)))
        case .use(let bytes):
            let source = try source(bytes)
            let short = GossipTags.short(KeyChain.fingerprint(of: source))
            if let laggingPeer = service.peers(view).first(where: { !$0.tags.keys.contains(short) }) {
                throw .refused("\(laggingPeer.member.name) has not yet reported that it installed the key")
            }
            try await service.change(.use(source))
        case .remove(let bytes):
            let source = try source(bytes)
            let short = GossipTags.short(KeyChain.fingerprint(of: source))
            if let laggingPeer = service.peers(view).first(where: { $0.tags.keys.first == short }) {
                throw .refused("\(laggingPeer.member.name) still reports the key as its primary key")
            }
            try await service.change(.remove(source))
        }
        try await perform { _ throws(GossipNodeError) in try await service.advertiseTags() }
    }

    package func rotateKeys() async throws(ClusterError) -> UInt32 {
        let view = try await view()
        guard case .passphrase? = view.keys.sources.first else {
            throw .refused("the primary key is not derived from a passphrase; use 'regdns keys rotate' to replace it")
        }
        let epoch = view.keys.epoch
        guard epoch < .max else { throw .refused("key epoch \(epoch) is the highest possible") }
        if let laggingPeer = service.peers(view).first(where: { $0.tags.epoch != epoch }) {
            throw .refused("\(laggingPeer.member.name) has not yet reported key epoch \(epoch)")
        }
        try await perform { _ throws(GossipNodeError) in
            try await service.advance(to: epoch + 1)
            try await service.advertiseTags()
        }
        return epoch + 1
    }

    private func source(_ bytes: [UInt8]) throws(ClusterError) -> KeyChain.Source {
        guard let key = GossipKey(bytes: bytes) else {
            throw .invalid(field: "key", value: nil, expected: "16, 24 or 32 bytes in base64")
        }
        return .key(key)
    }

    // MARK: Replication

    package func sync() async throws(ClusterError) -> ClusterSync {
        var sync = try await data.sync()
        let view = try await view()
        sync.queues += [("gossip_messages", view.queue.messages), ("gossip_user_messages", view.userQueue.messages)]
        return sync
    }

    package func declareComplete() async throws(ClusterError) { try service.declareComplete() }
    package func verify() async throws(ClusterError) -> ClusterVerification { try await data.verify() }
    package func preserves() async throws(ClusterError) -> Bool { try await data.preserves() }
    package func preserve(_ isOn: Bool) async throws(ClusterError) { try await data.preserve(isOn) }

    // MARK: Gossip node

    /// Returns a fresh snapshot of the gossip node's members, keys and counters. It is unrelated to the DNS view.
    private func view() async throws(ClusterError) -> GossipSnapshot {
        try await perform { node throws(GossipNodeError) in try await node.view() }
    }

    private func perform<Value: Sendable>(
        _ operation: (GossipNode) async throws(GossipNodeError) -> Value
    ) async throws(ClusterError) -> Value {
        try await node.perform(operation)
    }
}

extension GossipNode {
    /// Runs an operation on the node and converts its errors to `ClusterError`.
    package func perform<Value: Sendable>(
        _ operation: (GossipNode) async throws(GossipNodeError) -> Value
    ) async throws(ClusterError) -> Value {
        do throws(GossipNodeError) {
            return try await operation(self)
        } catch {
            throw ClusterError(error)
        }
    }
}

extension ClusterError {
    package init(_ error: GossipNodeError) {
        switch error {
        case .stopped: self = .unavailable("the server is shutting down")
        case .unknownMember(let name): self = .unknownMember("\(name)")
        case .busy, .timedOut: self = .unavailable("\(error)")
        default: self = .refused("\(error)")
        }
    }
}

extension ClusterMember {
    /// - Parameters:
    ///   - now: The current time on the clock of `Member.since`.
    ///   - unixNow: The same instant as Unix time.
    package init(_ member: Member, now: Milliseconds, unixNow: Milliseconds) {
        let state: State =
            switch member.state {
            case .alive: .alive
            case .suspect: .suspect
            case .dead: .dead
            case .left: .left
            }
        self.init(
            name: "\(member.name)", address: "\(member.address)", state: state,
            sinceUnixMilliseconds: unixNow - max(now - member.since, 0), incarnation: member.incarnation)
        let peer = PeerTags(member)
        guard let tags = peer.tags else {
            let hex = member.meta.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }
            opaqueMetadata = hex.joined()
            return
        }
        role = tags["role"] ?? ""
        self.tags = tags.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        guard peer.isRegdns else { return }
        version = peer.version
        let capabilities = NodeCapabilities(member)
        unmanagedKinds = capabilities.unmanagedKinds
        hasRevocations = capabilities.hasRevocations
        isReady = state == .alive || state == .suspect ? peer.isReady : false
    }
}

extension ClusterEvent {
    /// Returns nil for events that are not about membership.
    package init?(_ event: GossipEvent, now: Milliseconds, unixNow: Milliseconds) {
        func of(_ name: String, _ member: Member, _ detail: String = "") -> ClusterEvent {
            ClusterEvent(
                name: name, member: ClusterMember(member, now: now, unixNow: unixNow), node: "\(member.name)",
                detail: detail)
        }
        switch event {
        case .joined(let member): self = of("joined", member)
        case .updated(let member): self = of("updated", member)
        case .left(let member): self = of("left", member)
        case .failed(let member): self = of("failed", member)
        case .suspected(let name, let accuser):
            self.init(name: "suspected", node: "\(name)", detail: "by \(accuser)")
        case .conflict(let member, let other): self = of("conflict", member, "\(other) uses the same name")
        case .refuted(let incarnation): self.init(name: "refuted", node: "", detail: "incarnation \(incarnation)")
        case .reachableByStreamOnly(let name): self.init(name: "answers-by-stream-only", node: "\(name)")
        case .mergeRefused(let clash): self.init(name: "merge-refused", node: "\(clash.name)")
        case .incarnationRefused, .userMessage, .userState, .ackPayload, .joinCompleted, .standingChanged, .leaveDone:
            return nil
        }
    }
}
