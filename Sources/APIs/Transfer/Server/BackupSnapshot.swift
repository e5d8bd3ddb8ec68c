import ConsulAPI
import EtcdAPI
import JSON
import RegistryStore

/// Lists the permanent entries of a snapshot in the order in which a restore writes them.
struct BackupSnapshot: Sendable {
    private let registry: Registry
    private let consul: ConsulAPI
    private let clock: RegistryClock
    private let snapshot: RegistrySnapshot
    /// The keys of an etcd store outside the path prefix; nil for other stores.
    private let outsideKeyspace: RegistrySnapshot?

    init(_ registry: Registry, outsideKeyspace: Registry?, consul: ConsulAPI, clock: RegistryClock) {
        self.registry = registry
        self.consul = consul
        self.clock = clock
        snapshot = registry.snapshot()
        self.outsideKeyspace = outsideKeyspace?.snapshot()
    }

    /// The default namespace and every namespace that has entries.
    var tenants: [Namespace] {
        let others = Set(snapshot.namespaces.filter { $0.kind != nil }.map { $0.with(.registrations) })
        return [.default] + others.subtracting([.default]).sorted()
    }

    func forEachEntry(in tenant: Namespace, _ body: (TransferEntry) async throws -> Void) async throws {
        let export = NamespaceExport(
            registry: registry, outsideKeyspace: nil, consul: consul, namespace: tenant, includesSources: false,
            clock: clock)
        let outsideKeyspace = tenant == .default ? self.outsideKeyspace : nil
        let directories = (outsideKeyspace ?? snapshot).entries(in: tenant.with(.directories)).compactMap {
            ExplicitDirectory($0)
        }
        let hasExpiringDirectory = directories.contains { $0.expires }
        func expires(_ path: [UInt8]) -> Bool {
            hasExpiringDirectory
                && ExplicitDirectory.expires(path) {
                    (outsideKeyspace ?? snapshot).entry(namespace: tenant.with(.directories), key: $0)
                }
        }
        func permanent(_ namespace: Namespace, in snapshot: RegistrySnapshot) -> [Entry] {
            snapshot.entries(in: namespace).filter { $0.lease == nil && !$0.isFromCatalog && !expires($0.key) }
        }

        for definition in snapshot.entries(in: tenant.with(.definitions)).lazy.compactMap(export.definition) {
            try await body(definition)
        }
        for node in snapshot.entries(in: tenant.with(.consul)).lazy.compactMap(consul.exportedNode) {
            try await body(TransferEntry(kind: .consulNode(node)))
        }
        let records = [Namespace.Kind.health, .policies, .records].flatMap { snapshot.entries(in: tenant.with($0)) }
        for record in records.lazy.compactMap(TransferEntry.init(record:)) { try await body(record) }
        for directory in directories where !expires(directory.path) {
            try await body(TransferEntry(kind: .directory(directory.path)))
        }
        // The entry written last holds a contested instance ID, so those that lost one come first.
        let entries = permanent(tenant, in: snapshot)
        for entry in entries.filter(\.isIDOwnedByAnotherEntry) + entries.filter({ !$0.isIDOwnedByAnotherEntry }) {
            // Instances have no stored value. Entries that were written as keys do.
            if entry.storedValue == nil {
                if let instance = try await export.instance(entry) { try await body(instance) }
            } else if !export.isAlias(entry), !ConsulAPI.isKV(entry.key) {
                try await body(key(entry))
            }
        }
        for entry in outsideKeyspace.map({ permanent(tenant, in: $0) }) ?? []
        where !entry.key.starts(with: registry.layout.prefixBytes) && !ConsulAPI.isKV(entry.key) {
            try await body(key(entry))
        }
        for entry in permanent(consul.kvNamespace(of: tenant), in: snapshot) where ConsulAPI.isKV(entry.key) {
            let attributes = ConsulAPI.attributes(ofKV: entry.key, in: tenant, snapshot)
            if !attributes.isLocked { try await body(key(entry, attributes: attributes.stored)) }
        }
    }

    private func key(_ entry: Entry, attributes: JSONValue? = nil) -> TransferEntry {
        TransferEntry(
            kind: .key(TransferEntry.Key(key: entry.key, value: registry.value(of: entry), consul: attributes)))
    }
}
