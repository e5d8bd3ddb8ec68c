import RegistryStore
import SourceAttributes

extension Change {
    /// Whether the change leaves the entry's DNS records the same, apart from its lease. Examples are an identical put,
    /// new metadata, or another Eureka or Consul status. Cached responses at its names then stay valid.
    var hasSameRecords: Bool {
        guard let previous, let current else { return false }
        return !contentChanged || previous.hasRecords(of: current)
    }
}

extension Entry {
    /// Whether both entries yield the same DNS records, ignoring their leases.
    fileprivate func hasRecords(of other: Entry) -> Bool {
        guard isAnswered == other.isAnswered, (storedValue == nil) == (other.storedValue == nil) else { return false }
        var (own, others) = (registration, other.registration)
        guard own?.hasExplicitWeight == others?.hasExplicitWeight else { return false }
        let (instance, another) = (own?.instance, others?.instance)
        own?.instance = nil
        others?.instance = nil
        guard own?.hasSameBytes(as: others) ?? (others == nil) else { return false }
        guard let instance, let another else { return instance == nil && another == nil }
        return instance.hasSameNames(as: another) && instance.isAnswering == another.isAnswering
            && instance.kubernetesNamespace == another.kubernetesNamespace
    }
}
