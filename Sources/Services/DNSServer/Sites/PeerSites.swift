import Basics
import Synchronization

/// This node's copies of the sites that it follows. `DNSView.update(site:services:_:)` changes them.
package final class PeerSites: Sendable {
    package struct Peer: Sendable {
        /// Nil until the first one has arrived.
        package var copy: SiteCopy?
        /// Whether the site has been out of contact for too long to be a failover target.
        package var isExpired: Bool = false
        /// Whether the copy is receiving changes from a node that is not isolated.
        package var isConnected: Bool = false
        /// When the site last confirmed the copy, in monotonic milliseconds. Nil while the copy is current.
        package var staleSince: Int64?
    }

    /// Receives the arguments of `DNSView.update(site:services:_:)` after the change. It must return quickly.
    package typealias Observer = @Sendable (_ site: String, _ services: Set<String>?) -> Void

    /// The longest TTL of a remote instance's records, in seconds.
    package static let maxTTL: UInt32 = 5

    /// The name of this node's own site.
    let local: String
    /// The peers, in the order of `--peer-site`.
    package let names: [String]
    fileprivate let observers = Mutex<[Observer]>([])
    /// Never locked under the view's lock.
    fileprivate let state: Mutex<[String: Peer]>
    /// A bit for the hash of each label whose service has ever had site failover.
    private let failoverLabels = InlineArray<1_024, Atomic<UInt64>> { _ in Atomic(0) }

    package init(local: String, peers: [String]) {
        self.local = local
        names = peers
        state = Mutex(peers.reduce(into: [:]) { $0[$1] = Peer() })
    }

    package var peers: [String: Peer] { state.withLock { $0 } }

    package func observe(_ observer: @escaping Observer) { observers.withLock { $0.append(observer) } }

    /// A lock-free filter that is true for every label of a service with site failover, and for few others.
    @inline(__always)
    func mayFailOver(_ label: some Sequence<UInt8>) -> Bool {
        let (word, mask): (Int, UInt64) = Self.position(of: label)
        return failoverLabels[word].load(ordering: .acquiring) & mask != 0
    }

    /// Adds the labels of a service to the filter of `mayFailOver`.
    func noteFailover(of service: String) {
        for label in TreeLabel.queryLabels(of: service) {
            let (word, mask): (Int, UInt64) = Self.position(of: label.utf8)
            failoverLabels[word].bitwiseOr(mask, ordering: .releasing)
        }
    }

    @inline(__always)
    private static func position(of label: some Sequence<UInt8>) -> (word: Int, mask: UInt64) {
        let hash: UInt64 = FNV1a(label).value
        return (Int(hash >> 6 & 1_023), 1 << (hash & 63))
    }
}

extension ChangeScope {
    /// Returns the scopes of all labels by which a query can name a lowercased service.
    static func all(ofService service: String) -> [ChangeScope] {
        TreeLabel.queryLabels(of: service).map { ChangeScope(label: $0.utf8) }
    }
}

extension PeerSites.Peer {
    /// Whether the site may have instances with this query label that the node does not know.
    func lacks(_ label: String) -> Bool { copy.map { $0.service(withLabel: label)?.content.isOmitted == true } ?? true }
}

extension DNSView {
    package func copy(ofSite site: String) -> SiteCopy? { sites?.peers[site]?.copy }

    /// Changes what the node knows about a peer site, and invalidates the responses that depend on it.
    ///
    /// - Parameter services: The services that are affected, or nil for all.
    package func update(site: String, services: Set<String>?, _ change: (inout PeerSites.Peer) -> Void) {
        guard let sites else { return }
        let scopes: [ChangeScope] =
            services?.flatMap { ChangeScope.all(ofService: $0.lowercased()) } ?? [.configuration]
        // Returning the old value frees it outside the lock.
        _ = sites.state.withLock { peers -> PeerSites.Peer? in
            guard var peer = peers[site] else { return nil }
            change(&peer)
            // Under the lock, so that no old response is served after a new one.
            invalidate(scopes)
            return peers.updateValue(peer, forKey: site)
        }
        for observer in sites.observers.withLock({ $0 }) { observer(site, services) }
    }
}
