import EtcdMessages
import FoundationEssentials
import RegistryStore

extension KeyRange {
    /// Creates a range from etcd's `key` and `range_end`.
    init(key: Data, end: Data) { self.init(key: Array(key), end: Array(end)) }
}

extension V3Context {
    /// Converts an entry to a `KeyValue`. A registration made through another API gets a rendered value.
    func keyValue(_ entry: Entry, withValue: Bool = true) -> EtcdKeyValue {
        var keyValue = EtcdKeyValue()
        keyValue.key = Data(entry.key)
        keyValue.createRevision = keyspace.index(of: entry.createRevision)
        keyValue.modRevision = keyspace.index(of: entry.modRevision)
        keyValue.version = entry.putCount
        if withValue { keyValue.value = Data(registry.value(of: entry)) }
        keyValue.lease = leaseNumber(entry.lease)
        return keyValue
    }
}
