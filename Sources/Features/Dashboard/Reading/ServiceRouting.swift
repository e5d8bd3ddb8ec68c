import DNSServer
import RegistryStore

/// Which instances of one service DNS returns.
struct ServiceRouting: Sendable {
    /// Returns the routing of all instances of a service, or nil if their namespace has no domain.
    typealias Source = @Sendable ([Entry]) -> [InstanceRouting]?

    /// How many instances the service's name returns; nil if the namespace has no domain.
    let returned: Int?
    /// The instances that a policy or this node treats differently from what their entry says, by key.
    private var exceptions: [[UInt8]: InstanceRouting] = [:]

    /// - Parameter instances: All instances of the service.
    init(_ instances: [Entry], _ source: Source) {
        let routing: [InstanceRouting]? = source(instances)
        returned = routing?.count(where: \.isReturned)
        for (entry, routing) in zip(instances, routing ?? []) where routing != InstanceRouting(usualFor: entry) {
            exceptions[entry.key] = routing
        }
    }

    /// Nil if the namespace has no domain.
    subscript(entry: Entry) -> InstanceRouting? {
        guard returned != nil else { return nil }
        return (exceptions.isEmpty ? nil : exceptions[entry.key]) ?? InstanceRouting(usualFor: entry)
    }
}

extension InstanceRouting {
    /// The routing of an instance whose service has no policy.
    init(usualFor entry: Entry) { self = entry.isAnswered ? .returned : .omitted }
}
