import RegistryStore

/// How the `?index=` of a blocking query relates to the current response.
enum IndexStatus: Equatable {
    /// The response has changed after the index.
    case outdated
    /// Nothing has changed after the index, so the query waits for a change.
    case current
    /// The response is not newer than the index, but this node cannot prove that the client has seen it. The index may
    /// be from another gossip node, from an earlier version, or from a write that a crash undid.
    case unverified
    /// No node has issued the index yet, or the external store's mirror has not reached it.
    case future

    private static let shortestHold: Duration = .milliseconds(250)
    private static let longestHold: Duration = .seconds(10)

    /// - Parameters:
    ///   - index: The client's index.
    ///   - number: The index of the current response.
    ///   - changedAt: The index after which the response has certainly not changed.
    ///   - sharesRevisions: False if other nodes use the same revisions for different changes, as with Redis.
    init(of index: Int64, number: Int64, changedAt: Int64, in registry: Registry, sharesRevisions: Bool = true) {
        // The nodes of a gossip cluster derive their revisions from their own clocks.
        let newest = ConsulIndex.of(registry.revision) + (registry.followsClock ? ConsulIndex.clusterHour : 0)
        if index <= number {
            self = index == number ? .current : .outdated
        } else if index > newest, sharesRevisions, !ConsulIndex.hasClusterPrefix(index) {
            self = .future
        } else {
            let isKnown = ConsulIndex.revisions(of: index).contains { registry.status(ofRevision: $0) == .known }
            self = isKnown && sharesRevisions && index >= changedAt ? .current : .unverified
        }
    }

    /// Returns how long the query may wait if nothing changes; nil for its whole wait time.
    ///
    /// An immediate response to a doubtful index would make a client spin if a load balancer alternates between nodes,
    /// and the whole wait time could hide a change for minutes. Waiting for as long as the response has been unchanged
    /// at most doubles the delay of a missed change, and slows a repeating client down exponentially.
    ///
    /// - Parameter age: The time since this node first built the current response.
    func hold(age: Duration) -> Duration? {
        switch self {
        case .outdated: .zero
        case .current: nil
        case .unverified: min(max(age, Self.shortestHold), Self.longestHold)
        case .future: Self.longestHold
        }
    }
}
