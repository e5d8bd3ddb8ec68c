import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

extension V3Context {
    /// The rule for conditional writes on this node, for both v2 and v3.
    var comparisons: ComparisonRule {
        guard configuration.isGossipEnabled else { return .singleNode }
        return ComparisonRule(gossipingWith: registry.layout, comparesLocally: configuration.comparesLocally)
    }
}

extension ComparisonRule {
    /// The error for a transaction that this node must not evaluate; nil if it may.
    func rejection(of request: EtcdTxnRequest) -> GRPCStatus? {
        if self == .singleNode { return nil }
        if isLock(request, absent: []) { return .locksRefused }
        return comparesLocally || isSafe(request, under: Conditions()) ? nil : .comparisonRefused
    }

    // MARK: Locks

    /// Recognises the locks of etcd's client libraries: a leased key that must not exist yet, and that is either named
    /// after its lease (Go) or not a service key (Python).
    ///
    /// - Parameter absent: the keys whose absence the enclosing transactions test.
    private func isLock(_ request: EtcdTxnRequest, absent: Set<Data>) -> Bool {
        let tested = absent.union(request.compare.filter { $0.expectedExistence == false }.map(\.key))
        return request.success.contains { isLock($0, absent: tested) }
            || request.failure.contains { isLock($0, absent: absent) }
    }

    private func isLock(_ operation: EtcdRequestOp, absent: Set<Data>) -> Bool {
        switch operation.request {
        case .requestTxn(let inner): return isLock(inner, absent: absent)
        case .requestPut(let put) where put.lease != 0 && absent.contains(put.key):
            let suffix = KeyQueue.key(of: put.lease, in: Data())
            return put.key.suffix(suffix.count) == suffix || !covers(KeyRange(key: put.key, end: Data()))
        default: return false
        }
    }

    // MARK: Other conditions

    /// What an operation's execution depends on.
    private struct Conditions {
        /// A service key's value, revision or lease.
        var comparesServiceKey = false
        /// The absence of a service key, or of another key.
        var needsAbsentServiceKey = false
        var needsAbsentOtherKey = false
        /// Keys that must exist and that a branch with a put must not delete: that would claim them.
        var claimable: [KeyRange] = []
    }

    private func isSafe(_ request: EtcdTxnRequest, under outer: Conditions) -> Bool {
        let isTestable = request.compare.allSatisfy { $0.expectedExistence != nil || covers($0.keys) }
        return isTestable
            && isSafe(request.success, of: request, succeeded: true, under: outer)
            && isSafe(request.failure, of: request, succeeded: false, under: outer)
    }

    /// Checks one branch. A put that depends on a key being absent is how locks are acquired; one that depends on a key
    /// being present succeeds for every client.
    private func isSafe(
        _ branch: [EtcdRequestOp], of request: EtcdTxnRequest, succeeded: Bool, under outer: Conditions
    ) -> Bool {
        var conditions = outer
        let hasPut = !request.compare.isEmpty && Self.containsPut(branch)
        for compare in request.compare {
            let isServiceKey = covers(compare.keys)
            // Whether the key exists when this branch runs, or nil if the comparison does not test existence.
            switch compare.expectedExistence.map({ $0 == succeeded }) {
            case nil: conditions.comparesServiceKey = true
            case false? where isServiceKey: conditions.needsAbsentServiceKey = true
            case false?: conditions.needsAbsentOtherKey = true
            case true?: if hasPut, !isServiceKey { conditions.claimable.append(compare.keys) }
            }
        }
        return branch.allSatisfy { isSafe($0, under: conditions) }
    }

    private func isSafe(_ operation: EtcdRequestOp, under conditions: Conditions) -> Bool {
        switch operation.request {
        case .requestTxn(let inner): return isSafe(inner, under: conditions)
        case .requestPut(let put):
            if conditions.needsAbsentOtherKey { return false }
            guard conditions.comparesServiceKey || conditions.needsAbsentServiceKey else { return true }
            return covers(KeyRange(key: put.key, end: Data()))
        case .requestDeleteRange(let delete):
            let keys = KeyRange(key: delete.key, end: delete.rangeEnd)
            return (!conditions.comparesServiceKey || covers(keys))
                && conditions.claimable.allSatisfy { $0.common(with: keys) == nil }
        case .requestRange, nil: return true
        }
    }

    private static func containsPut(_ operations: [EtcdRequestOp]) -> Bool {
        operations.contains { operation in
            switch operation.request {
            case .requestPut: true
            case .requestTxn(let inner): containsPut(inner.success) || containsPut(inner.failure)
            default: false
            }
        }
    }
}

extension EtcdCompare {
    fileprivate var keys: KeyRange { KeyRange(key: key, end: rangeEnd) }

    /// True if the comparison holds exactly when the key exists, false if exactly when it does not, nil for any other
    /// comparison. An absent key has version and revisions 0; those of an existing key are at least 1.
    fileprivate var expectedExistence: Bool? {
        guard target == .version || target == .create || target == .mod else { return nil }
        switch (result, CompareRule(self).number) {
        case (.greater, 0), (.notEqual, 0): return true
        case (.equal, 0), (.less, 1): return false
        default: return nil
        }
    }
}
