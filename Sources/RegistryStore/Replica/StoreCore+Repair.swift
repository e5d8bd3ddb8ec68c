extension StoreCore {
    /// Merges the entries and tombstones of a repair session, even if the causal context already contains them. The
    /// greatest version of each key wins.
    ///
    /// If the local version is greater and the sender has seen it (`peerContext`) but still sent an older one, the
    /// sender has lost it. The local entry or tombstone then gets a new version, so that it is replicated again and
    /// survives the end of the session. A repair thus never reverts a write or a removal.
    mutating func repair(_ operations: [RemoteOperation], peerContext: CausalContext, now: Moment) -> Outcome {
        merge(operations, now: now) { core, operation in
            // An operation with this process's origin and a sequence number that it has not issued yet is bogus.
            operation.version.origin != core.clock.origin || operation.version.sequence <= core.clock.sequence
        } onSuperseded: { core, operation, current, batch in
            guard operation.value != nil else { return }
            if let current {
                guard operation.version < current.version, peerContext.contains(current.version.dot) else { return }
                core.rewrite(current, over: current.version.hlc, &batch)
            } else if let tombstone = core.tombstones.find(operation.namespace, operation.key) {
                guard operation.version < tombstone.version, peerContext.contains(tombstone.version.dot) else { return }
                let version = core.clock.next(.delete, over: tombstone.version.hlc, now: now)
                core.tombstones.insert(
                    tombstone.namespace, tombstone.key, version, at: now.monotonic, wasLeased: tombstone.wasLeased)
            }
        }
    }
}

extension CausalContext {
    func contains(_ dot: Dot) -> Bool { contains(origin: dot.origin, sequence: dot.sequence) }
}
