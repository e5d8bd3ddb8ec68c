/// Detects a node that is unexpectedly alone, or that would be after a restart. Such a node still serves.
package struct IsolationMonitor: Sendable {
    package enum Problem: Hashable, Sendable {
        /// Seed nodes are configured, but no peer has been seen since startup.
        case noPeerResponds
        /// The previous run had peers, but no seed nodes are configured and no peer has been seen since startup.
        case noSeedsConfigured
        /// The node has peers, but could not find them after a restart.
        case peersNotPersisted

        package var text: String {
            switch self {
            case .noPeerResponds:
                "no other member has responded since startup, so names registered on other nodes get NXDOMAIN; "
                    + "check --join or --join-dir, and that the other nodes are running and reachable"
            case .noSeedsConfigured:
                "no seed nodes are configured and no previous peer responds, so names registered on other "
                    + "nodes get NXDOMAIN; list all nodes in --join"
            case .peersNotPersisted:
                "no seed nodes are configured: after a restart, names registered on other nodes get NXDOMAIN "
                    + "until a peer reconnects, for up to 30 s; list all nodes in --join"
            }
        }
    }

    /// Whether the settings list seed nodes or another way to discover peers.
    package let hasPeerDiscovery: Bool
    /// Whether known peers are persisted across restarts.
    let persistsPeers: Bool
    /// Whether the previous run had any peers.
    let knewPeers: Bool
    private var hasPeers = false
    package private(set) var problem: Problem?

    package init(hasPeerDiscovery: Bool, persistsPeers: Bool, knewPeers: Bool) {
        self.hasPeerDiscovery = hasPeerDiscovery
        self.persistsPeers = persistsPeers
        self.knewPeers = knewPeers
    }

    /// Records the current number of members, including this node, and returns a problem if it is new.
    package mutating func check(_ memberCount: Int) -> Problem? {
        hasPeers = hasPeers || memberCount > 1
        let current: Problem? =
            switch (hasPeers, hasPeerDiscovery) {
            case (true, false): persistsPeers ? nil : .peersNotPersisted
            case (true, true): nil
            case (false, true): .noPeerResponds
            case (false, false): knewPeers ? .noSeedsConfigured : nil
            }
        defer { problem = current }
        return current == problem ? nil : current
    }
}
