extension DurableContent {
    /// Reduces the causal context to the operations that this content still holds. Call it if rows may have been lost.
    ///
    /// To a peer, an operation that is in the context without an entry means that the entry was deleted. With the
    /// reduced context, the node fetches the lost entries instead, and still offers those that no peer has.
    package mutating func forgetLostOperations() {
        let granted: Set<LeaseID> = Set(leases.map(\.id))
        var dots: [Dot] = tombstones.map(\.version.dot)
        // An entry whose granted lease is lost cannot be restored.
        for entry in entries where entry.ownLeaseID != nil || entry.lease.map(granted.contains) ?? true {
            dots.append(entry.version.dot)
        }
        // If there are too many gaps, the newest operations are retained, because peers are likeliest to lack them.
        dots.sort { $0.sequence > $1.sequence }
        var context = CausalContext(limits: RegistryLimits())
        for dot in dots { context.insert(origin: dot.origin, sequence: dot.sequence) }
        origins = context.origins.mapValues { DurableOrigin(head: $0.head, gaps: $0.gaps, floor: 0) }
        clock?.sequence = 0
    }
}
