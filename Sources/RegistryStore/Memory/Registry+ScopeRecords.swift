import Basics

/// What the writers and the sweeper of `ScopeRecord`s need to know about their memory (`ScopeRecordLedger`).
extension Registry {
    /// Returns false if a client's write should go ahead without a new record.
    ///
    /// Releases up to 0.3.0 count every record in full, and must still hold the registry during an upgrade. Writes
    /// through such a node have no records either.
    ///
    /// - Parameter isOptional: Whether the subject already exists without a record, or does not depend on one.
    package func shouldAddScopeRecord(isOptional: Bool) -> Bool {
        guard let ceilings = limits.ceilings else { return true }
        return locked { state in
            // An external store does not show all of its nodes.
            if state.core.hasOlderPeers || isOptional && isMirror {
                let fits: Bool = state.core.usedBytes + state.core.scopeRecords.exemptBytes <= ceilings.clientBytes / 2
                if !fits { state.core.hasOmittedScopeRecords = true }
                return fits
            }
            let isFree: Bool = state.core.scopeRecords.surplusBytes <= state.core.scopeRecords.allowanceBytes / 4 * 3
            return !isOptional || isFree || !state.core.isNearlyFull
        }
    }

    /// Whether `shouldAddScopeRecord` has returned false to leave room on older nodes.
    package var hasOmittedScopeRecords: Bool { locked { $0.core.hasOmittedScopeRecords } }

    /// Sets whether a node of a release up to 0.3.0 holds this registry too.
    package func setHasOlderPeers(_ hasOlderPeers: Bool) { locked { $0.core.hasOlderPeers = hasOlderPeers } }

    /// Whether a missing key may be on its way from a gossip peer, because this node has not seen it deleted.
    ///
    /// - Parameter key: Nil if it is not known.
    package func mayReceive(key: [UInt8]?, in namespace: Namespace) -> Bool {
        locked { state in
            guard state.core.replica != nil else { return false }
            guard let key else { return true }
            return state.core.tombstones.find(namespace, key) == nil
        }
    }

    /// Returns how many bytes of each tenant's unused records to remove before they take clients' room.
    ///
    /// - Parameter onlyIfNearlyFull: If true, the result is empty until the registry is three-quarters full.
    package func excessScopeRecordBytes(of subject: ScopeRecord.Subject, onlyIfNearlyFull: Bool) -> [Namespace: Int] {
        locked { onlyIfNearlyFull && !$0.core.isNearlyFull ? [:] : $0.core.scopeRecords.excessBytes(of: subject) }
    }
}

extension StoreCore {
    /// The threshold is below the point at which a single tenant has used up its share.
    fileprivate var isNearlyFull: Bool {
        limits.ceilings.map { usedBytes + (borrower?.borrowed ?? 0) > $0.clientBytes / 4 * 3 } ?? false
    }
}
