import RegistryStore

extension Change {
    /// Whether both entries have the same DNS records while they are served, apart from their leases. Examples are an
    /// identical put, new metadata, and another status or health state.
    var hasSameRecordData: Bool {
        guard let previous, let current else { return false }
        return !contentChanged || previous.hasRecords(of: current)
    }

    /// For a change with `hasSameRecordData`, whether it affects only the instance's health and status. Synthesized
    /// responses, which read other attributes too, then stay valid as well.
    var changesOnlyHealth: Bool {
        guard let old = previous?.instance, let new = current?.instance else { return false }
        return previous?.derivedIdentity == current?.derivedIdentity && old.endpointType == new.endpointType
            && old.origin == new.origin && old.extra == new.extra && old.metadata == new.metadata
            && old.endpoint == new.endpoint
    }
}

extension Entry {
    /// Whether the entry resolves at the name that its key spells.
    var isNamedByKey: Bool { storedValue != nil || instance == nil }

    /// Whether both entries yield the same DNS records, ignoring their leases and whether they are served.
    fileprivate func hasRecords(of other: Entry) -> Bool {
        guard (storedValue == nil) == (other.storedValue == nil) else { return false }
        var (own, others) = (registration, other.registration)
        guard own?.hasExplicitWeight == others?.hasExplicitWeight else { return false }
        let (instance, another) = (own?.instance, others?.instance)
        own?.instance = nil
        others?.instance = nil
        guard own?.hasSameBytes(as: others) ?? (others == nil) else { return false }
        guard let instance, let another else { return instance == nil && another == nil }
        return instance.hasSameNames(as: another) && instance.kubernetesNamespace == another.kubernetesNamespace
            && instance.kubernetesHostName == another.kubernetesHostName
            && instance.zeroFields == another.zeroFields && instance.hasSameLocality(as: another)
    }
}
