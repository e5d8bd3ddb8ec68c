import RegistryStore

/// A checked instance or a drain, which a writer changes through the store.
enum HealthResource {
    /// A permanent instance with a TCP check. The value selects its port.
    case instance(id: String, key: [UInt8], kind: SimulatedBackend.Kind)
    /// A drain. The value is its reason.
    case drain(DrainRecord.Target)

    private static let firstPort = 80

    var key: EntryKey {
        switch self {
        case .instance(_, let key, _): EntryKey(.default, key)
        case .drain(let target): EntryKey(Namespace.default.with(.health), target.key)
        }
    }

    /// Returns the put of a value at a node, or the delete if the value is nil.
    func intent(writing value: Int?, at node: String) -> Intent {
        guard let value else { return .delete(namespace: key.namespace, key: key.key) }
        return .put(namespace: key.namespace, key: key.key, value: putValue(value, at: node), lease: .permanent)
    }

    func value(in registry: Registry) -> Int? {
        guard let entry = registry.entry(key) else { return nil }
        switch self {
        case .instance: return entry.registration.map { $0.port - Self.firstPort }
        case .drain: return DrainRecord(entry).flatMap { Int($0.drain.reason) }
        }
    }

    private func putValue(_ value: Int, at node: String) -> PutValue {
        switch self {
        case .instance(let id, _, let kind):
            let port = Self.firstPort + value
            let instance = InstanceAttributes(
                service: "checked", id: id, endpointType: "tcp", endpoint: "\(kind.host):\(port)")
            let health = InstanceHealth(checks: [kind.check], localRegistrant: kind == .pinned ? node : nil)
            return .registration(
                Registration(host: ServiceHost(text: kind.host), port: port, instance: instance).withHealth(health))
        case .drain(let target): return .bytes(DrainRecord(target, reason: "\(value)", since: 0).value)
        }
    }
}
