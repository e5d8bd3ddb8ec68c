package import DNSWire
import NIOCore
package import RegistryStore
import Synchronization

/// Tracks the stub zones that are configured as registry keys below `stub.dns.<domain>`.
///
/// Queries for names in a stub zone are forwarded to that zone's own servers.
///
/// `<any>.<zone>.stub.dns.<domain>` holds an address and a port (0 means 53). Values with a host name are ignored. A
/// tenant's stub zones apply within its own domains. The default namespace's also apply outside all domains, for
/// clients that may query its domains. A stub zone overrides our own data, but not a forward zone below it.
package final class StubMatcher: RegistryObserver, Sendable {
    private struct State {
        /// The server addresses by tenant, zone name and key.
        var servers: [Int: [OwnerName: [[UInt8]: SocketAddress]]] = [:]
        /// The lookup table of each tenant.
        var tables: [Int: StubZones] = [:]
        var forwarding: ForwardingRules
    }

    /// The scope that changes with the keys.
    static let scope: ChangeScope = ChangeScope(label: base[0])

    private let layout: KeyLayout
    private let domains: Domains
    /// Notified after the stub zones have changed.
    let observers = ChangeObservers()
    private let state: Mutex<State>
    private let active = Atomic<Bool>(false)

    package init(_ configuration: ViewConfiguration, layout: KeyLayout) {
        domains = configuration.domains
        self.layout = layout
        state = Mutex(State(forwarding: configuration.forwarding))
    }

    /// Updates the forward zones and the client restrictions. See `Domains.use`.
    func use(_ configuration: ViewConfiguration) {
        domains.use(configuration)
        state.withLock { $0.forwarding = configuration.forwarding }
    }

    /// The apexes of all tenants' stub zones.
    package var zoneNames: Set<OwnerName> { state.withLock { Set($0.servers.values.flatMap(\.keys)) } }

    /// Whether there is any stub zone.
    @inline(__always)
    var isActive: Bool { active.load(ordering: .acquiring) }

    /// Returns the closest stub zone for a lowercased name. The client must already be allowed to query the name's
    /// domain.
    func zone(for name: [UInt8], client: IPAddress) -> StubZone? {
        zone(for: name, includingDefault: domains.clients.allow(client, Domains.defaultTenant))
    }

    /// Returns the closest stub zone for a tenant that requests an explanation.
    package func zone(for name: [UInt8], caller: Caller) -> StubZone? {
        zone(for: name, includingDefault: caller.mayQuery(Domains.defaultTenant, in: domains))
    }

    /// Returns the closest stub zone for a lowercased name.
    ///
    /// - Parameter includingDefault: Whether the default namespace's stub zones apply outside all domains.
    package func zone(for name: [UInt8], includingDefault: @autoclosure () -> Bool) -> StubZone? {
        guard isActive else { return nil }
        let owner = domains.owner(of: name)
        guard owner != nil || includingDefault(), let ownerName = try? OwnerName(wire: name) else { return nil }
        return state.withLock { state in
            guard let zone = state.tables[owner ?? Domains.defaultTenant]?.match(ownerName) else { return nil }
            return (state.forwarding.zone(containing: name)?.count ?? 0) > zone.name.wire.count ? nil : zone
        }
    }

    /// Whether a stub zone lies below a lowercased name. The same zones apply as in `zone(for:includingDefault:)`.
    func hasZone(below name: [UInt8], includingDefault: @autoclosure () -> Bool) -> Bool {
        guard isActive else { return false }
        let owner = domains.owner(of: name)
        guard owner != nil || includingDefault() else { return false }
        return state.withLock { $0.tables[owner ?? Domains.defaultTenant]?.hasZone(below: name) == true }
    }

    package func registryDidChange(_ batch: ChangeBatch) {
        var hasChanged = false
        defer { if hasChanged { observers.notify() } }
        for change in batch.changes {
            guard let tenant = domains.number(of: change.namespace), let zone = zone(ofKey: change.key, tenant) else {
                continue
            }
            let address = change.current?.registration.flatMap(Self.address)
            state.withLock { state in
                // The observers check all cached CNAME chains, which a key that is merely rewritten must not cause.
                guard state.servers[tenant]?[zone]?[change.key] != address else { return }
                hasChanged = true
                var zones = state.servers.removeValue(forKey: tenant) ?? [:]
                zones[zone, default: [:]][change.key] = address
                if zones[zone]?.isEmpty == true { zones[zone] = nil }
                state.tables[tenant] = zones.isEmpty ? nil : StubZones(zones.mapValues(Self.inOrder))
                if !zones.isEmpty { state.servers[tenant] = zones }
                active.store(!state.tables.isEmpty, ordering: .releasing)
            }
        }
    }

    private static func inOrder(_ servers: [[UInt8]: SocketAddress]) -> [SocketAddress] {
        servers.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
    }

    /// Returns the zone that a key configures: its name without the first label and without `stub.dns.<domain>`.
    private func zone(ofKey key: [UInt8], _ tenant: Int) -> OwnerName? {
        guard let name = layout.ownerName(ofKey: key), domains.owner(of: name) == tenant,
            let end = domains.domainOffset(name)
        else { return nil }
        let domain = Array(name[end...])
        let labels = TreeName.labels(of: name).dropLast(TreeName.labelCount(domain))
        guard labels.count >= 4, labels.suffix(2).elementsEqual(Self.base, by: { $0.elementsEqual($1) }),
            let zone = TreeName.make(labels: labels[1..<(labels.count - 2)].map(Array.init))
        else { return nil }
        return try? OwnerName(wire: zone)
    }

    private static let base = [Array("stub".utf8), Array("dns".utf8)]

    private static func address(_ registration: Registration) -> SocketAddress? {
        let port = registration.port == 0 ? 53 : registration.port
        guard (1...65_535).contains(port), let address = registration.host.recordData else { return nil }
        return try? SocketAddress(packedIPAddress: ByteBuffer(bytes: address.uncompressed), port: port)
    }
}
