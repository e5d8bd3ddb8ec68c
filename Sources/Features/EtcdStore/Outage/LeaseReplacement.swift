import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

/// Puts the keys of a lease that has run out on a new one.
struct LeaseReplacement: Sendable {
    let lease: LeaseID
    /// The keys that the cluster still has. If there are none, the recovery's copy is written back.
    let stored: [MirroredValue]

    /// Returns a nested transaction that writes the keys, unless someone else has written one of them.
    func operation(as granted: LeaseID, of recovery: LeaseRecovery) -> EtcdRequestOp {
        var request = EtcdTxnRequest()
        func put(_ key: [UInt8], _ value: [UInt8]) {
            var operation = EtcdRequestOp()
            operation.requestPut.key = Data(key)
            operation.requestPut.value = Data(value)
            operation.requestPut.lease = granted.rawValue
            request.success.append(operation)
        }
        for pair in stored {
            put(pair.key, pair.value)
            // This also holds if etcd revokes the old lease first, because a missing key has revision 0.
            var compare: EtcdCompare = WritePlan.compare(pair.key, pair.modRevision &+ 1)
            compare.result = .less
            request.compare.append(compare)
        }
        for entry in stored.isEmpty ? recovery.registry.keys(of: lease) : [] {
            let key: [UInt8] = recovery.keys.remote(entry)
            put(key, recovery.registry.value(of: entry))
            let other: [UInt8]? = InstanceKeys(of: entry, recovery.registry.layout)?.other(than: entry.key)
            request.compare += [key, other].compactMap { $0.map { WritePlan.compare($0, 0) } }
        }
        var operation = EtcdRequestOp()
        operation.requestTxn = request
        return operation
    }
}
