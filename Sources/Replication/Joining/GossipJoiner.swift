import FoundationEssentials
import Listening
package import Logging
package import Memberlist

/// The sources of peer addresses for joining a cluster.
package struct JoinSettings: Sendable {
    /// Dialled at startup. Host names are resolved again periodically.
    package var seeds: [Seed] = []
    /// DNS names with SRV or address records.
    package var names: [Seed] = []
    package var directory: MemberDirectory?
    package var candidates: CandidateFile?
    /// How long after startup the node keeps retrying at short intervals, because it then becomes ready alone.
    package var timeout: Milliseconds = 0

    package init() {}
}

/// Discovers peers from seeds, DNS, a shared directory and the saved peer list, and keeps joining new ones.
/// `MembershipCore` itself redials known peers that are missing.
package actor GossipJoiner {
    /// The interval between lookups, and between dials of a node that is alone, during `JoinSettings.timeout`.
    static let retryInterval: Milliseconds = 1_000
    /// The longest interval between DNS lookups while the node is alone, and otherwise.
    static let lookupIntervalWhileAlone: Milliseconds = 30_000
    static let lookupInterval: Milliseconds = 300_000
    static let saveInterval: Milliseconds = 5_000
    /// The maximum number of addresses dialled per step.
    static let maxAddresses = 64
    /// The minimum interval between dials to the same address. The core also redials independently.
    static let redialInterval: Milliseconds = 30_000
    private static let maxRememberedDials = 1_024

    private let node: GossipNode
    private var settings: JoinSettings
    private let lookup: NameLookup
    private let clock: @Sendable () -> Milliseconds
    private let wallClock: @Sendable () -> Milliseconds
    private let logger: Logger

    private var startedAt: Milliseconds?
    /// When the failure to resolve each seed was last logged.
    private var warnedAt: [String: Milliseconds] = [:]
    /// When it was last logged that no seed responds.
    private var silenceLoggedAt: Milliseconds?
    /// The addresses whose dial has not finished.
    private var dialling: Set<GossipAddress> = []
    private var nextLookup: Milliseconds = 0
    private var nextScan: Milliseconds = 0
    private var nextRewrite: Milliseconds = 0
    private var nextSave: Milliseconds = 0
    private var saved: [GossipAddress] = []
    /// Why the last attempt to save the peer list failed, so that a lasting failure is logged once.
    private var saveFailure: String?
    /// When each address was last dialled.
    private var lastDialled: [GossipAddress: Milliseconds] = [:]

    /// - Parameters:
    ///   - clock: A monotonic clock in milliseconds.
    ///   - wallClock: Unix time in milliseconds, for the shared directory.
    package init(
        _ node: GossipNode, _ settings: JoinSettings, lookup: NameLookup,
        clock: @escaping @Sendable () -> Milliseconds, wallClock: @escaping @Sendable () -> Milliseconds,
        logger: Logger
    ) {
        self.node = node
        self.settings = settings
        self.lookup = lookup
        self.clock = clock
        self.wallClock = wallClock
        self.logger = logger
    }

    /// Runs until the task is cancelled or the node shuts down, then removes this node from the shared directory.
    package func run() async {
        while !Task.isCancelled {
            do {
                let (targets, next) = try await discover()
                // An address that is gone takes the whole stream timeout, which must not delay the next lookup. The
                // task ends by then, or when the node shuts down.
                if !targets.isEmpty { Task { await join(targets) } }
                try await Task.sleep(for: .milliseconds(max(next - clock(), 1)))
            } catch {
                break
            }
        }
        removeDirectoryEntry()
    }

    /// Runs the work that is due.
    ///
    /// - Returns: The time of the next step.
    /// - Throws: `stopped` if the node has been shut down.
    package func step() async throws(GossipNodeError) -> Milliseconds {
        let (targets, next) = try await discover()
        if !targets.isEmpty { await join(targets) }
        return next
    }

    /// Saves the peer list now. A node without seeds must know its first peer even if it restarts immediately, or it
    /// would serve its old data as the cluster's.
    package func savePeers() async {
        nextSave = 0
        // It fails only if the node has stopped.
        try? await save(clock())
    }

    /// Returns the addresses to dial now, and the time of the next step.
    private func discover() async throws(GossipNodeError) -> (targets: [GossipAddress], next: Milliseconds) {
        let now = clock()
        // A peer that this node reached from another address could not reach it back, and would declare it failed.
        if startedAt == nil, node.bound.socketAddress.map(ListenSocket.isMissing) == true {
            return ([], now + Self.retryInterval)
        }
        var found: [GossipAddress] = startedAt == nil ? readCandidates() : []
        let start: Milliseconds = startedAt ?? now
        startedAt = start
        let overtime: Milliseconds = now - start - settings.timeout
        if overtime <= 0 { for case .address(let address) in settings.seeds { found.append(address) } }
        let members = try await node.members().filter { !$0.state.isDeadOrLeft && $0.name != node.name }
        if nextLookup <= now {
            found += await resolveNames()
            // After the timeout, the interval doubles with each lookup.
            let longest: Milliseconds = members.isEmpty ? Self.lookupIntervalWhileAlone : Self.lookupInterval
            nextLookup = now + min(max(overtime, Self.retryInterval), longest)
        } else if members.isEmpty {
            nextLookup = min(nextLookup, now + Self.lookupIntervalWhileAlone)
        }
        found += useDirectory(now)
        try await save(now)
        let pause: Milliseconds = overtime <= 0 && members.isEmpty ? Self.retryInterval : Self.redialInterval
        lastDialled = lastDialled.filter { now - $0.value < pause || dialling.contains($0.key) }
        var due: [Milliseconds] = settings.seeds.isEmpty && settings.names.isEmpty ? [] : [nextLookup]
        if settings.directory != nil { due += [nextScan, nextRewrite] }
        if settings.candidates != nil { due.append(nextSave) }
        // Wake up within 30 s, to notice when the last peer has gone.
        return (takeTargets(found, members, now), min(due.min() ?? .max, now + Self.lookupIntervalWhileAlone))
    }

    private func takeTargets(_ found: [GossipAddress], _ members: [Member], _ now: Milliseconds) -> [GossipAddress] {
        let present = Set(members.map(\.address)).union([node.address])
        var targets: [GossipAddress] = []
        for address in found
        where !present.contains(address) && lastDialled[address] == nil && !targets.contains(address) {
            guard targets.count < Self.maxAddresses, lastDialled.count < Self.maxRememberedDials else { break }
            targets.append(address)
            lastDialled[address] = now
        }
        dialling.formUnion(targets)
        return targets
    }

    private func join(_ targets: [GossipAddress]) async {
        defer { dialling.subtract(targets) }
        do {
            let merged = try await node.join(targets)
            guard !merged.isEmpty || Self.isLogDue(&silenceLoggedAt, now: clock()) else { return }
            logger.info(
                merged.isEmpty ? "no seed node has responded yet" : "joined the cluster",
                metadata: ["dialled": "\(targets.count)", "answered": "\(merged.count)"])
        } catch {
            logger.debug("failed to join the cluster", metadata: ["reason": "\(error)"])
        }
    }

    /// Returns whether a repeated failure should be logged again, and if so records the time.
    private static func isLogDue(_ last: inout Milliseconds?, now: Milliseconds) -> Bool {
        if let last, now - last < lookupIntervalWhileAlone { return false }
        last = now
        return true
    }

    // MARK: Sources

    private func resolveNames() async -> [GossipAddress] {
        var found: [GossipAddress] = []
        for name in settings.names { found += await resolve(name) { try await self.lookup.members(named: name) } }
        for seed in settings.seeds {
            if case .host = seed { found += await resolve(seed) { try await self.lookup.addresses(of: seed) } }
        }
        return found
    }

    private func resolve(
        _ seed: Seed, _ query: @Sendable () async throws -> [GossipAddress]
    ) async -> [GossipAddress] {
        do {
            return try await query()
        } catch {
            guard Self.isLogDue(&warnedAt["\(seed)"], now: clock()) else { return [] }
            logger.warning("failed to resolve seed node", metadata: ["seed": "\(seed)", "reason": "\(error)"])
            return []
        }
    }

    private func useDirectory(_ now: Milliseconds) -> [GossipAddress] {
        if let own = settings.directory?.own, own != node.address {
            removeDirectoryEntry()
            settings.directory?.own = node.address
            nextRewrite = now
        }
        guard let directory = settings.directory else { return [] }
        do {
            if nextRewrite <= now {
                nextRewrite = now + MemberDirectory.rewrite
                try directory.write(unixMilliseconds: wallClock())
            }
            guard nextScan <= now else { return [] }
            nextScan = now + MemberDirectory.scan
            return try directory.members(unixMilliseconds: wallClock())
        } catch {
            logger.warning("failed to use the --join-dir directory", metadata: ["reason": "\(error)"])
            return []
        }
    }

    private func readCandidates() -> [GossipAddress] {
        do {
            return try settings.candidates?.read() ?? []
        } catch {
            logger.warning("failed to read the saved peer list", metadata: ["reason": "\(error)"])
            return []
        }
    }

    private func save(_ now: Milliseconds) async throws(GossipNodeError) {
        guard let file = settings.candidates, nextSave <= now else { return }
        nextSave = now + Self.saveInterval
        let candidates = try await node.candidates()
        // Do not overwrite the list with an empty one after losing all peers.
        guard candidates != saved, !candidates.isEmpty else { return }
        do {
            try file.write(candidates)
            saved = candidates
            saveFailure = nil
        } catch {
            let reason = (error as? CocoaError)?.code == .fileWriteOutOfSpace ? "the disk is full" : "\(error)"
            if reason != saveFailure {
                logger.warning("failed to save the peer list", metadata: ["reason": "\(reason)"])
            }
            saveFailure = reason
        }
    }

    private func removeDirectoryEntry() {
        do {
            try settings.directory?.remove()
        } catch {
            logger.warning("failed to remove this node's file from --join-dir", metadata: ["reason": "\(error)"])
        }
    }
}
