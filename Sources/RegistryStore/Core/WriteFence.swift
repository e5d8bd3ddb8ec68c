/// Blocks a node from issuing versions because its clock is too far from the cluster's. Otherwise the skew would decide
/// whether its writes win or lose against other nodes' writes.
package struct WriteFence: Hashable, Sendable {
    /// The median of the peers' clocks minus this node's clock, in milliseconds.
    package let offsetMilliseconds: Int64

    package init(offsetMilliseconds: Int64) { self.offsetMilliseconds = offsetMilliseconds }
}

extension StoreCore {
    /// Throws while the node is fenced, if the batch has a change whose version comes from the clock.
    func checkFence(_ batch: Batch) throws(RegistryError) {
        if fence != nil, batch.changes.count(where: \.contentChanged) > batch.clocklessChanges { try checkFence() }
    }

    /// Throws while the node is fenced.
    ///
    /// The fence does not block reads, merges, amendments, expiries or heartbeats for this node's own leases, including
    /// puts that repeat the existing entry.
    func checkFence() throws(RegistryError) {
        guard let fence else { return }
        let seconds = fence.offsetMilliseconds.magnitude / 1000
        let side = fence.offsetMilliseconds > 0 ? "behind" : "ahead of"
        throw .unavailable(
            reason: "this node's clock is \(seconds) s \(side) the cluster's; writes are refused until it is corrected",
            retryAfterSeconds: 5)
    }
}
