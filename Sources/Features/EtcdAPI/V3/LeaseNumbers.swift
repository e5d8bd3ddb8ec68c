import Basics
import RegistryStore
import Synchronization

/// Maps between the lease numbers that one tenant's clients use and the store's lease IDs, which are global.
///
/// Normally the ID is the number XOR a hash of the tenant's name (the default tenant's ID is the number itself). Every
/// node and release computes this without any state, and data directories contain such IDs.
///
/// Clients may choose their numbers, so that ID can already belong to another tenant. The lease then gets a fresh ID
/// and an *alias*: an entry in `Namespace.Kind.leaseAliases` whose key is the number and which is attached to the
/// lease. The alias is therefore persisted, replicated and deleted with the lease. This class observes those entries,
/// because the mapping is also needed while the store is locked.
final class LeaseNumbers: RegistryObserver {
    private struct Aliases {
        /// One per live aliased lease, so the store's lease limit applies.
        var ids: [Int64: LeaseID] = [:]
        var numbers: [LeaseID: Int64] = [:]
        /// Ended leases that are still in `numbers`, oldest first: past events and revisions refer to them.
        var ended: [LeaseID] = []
    }

    private static let maxEnded = 1024

    private let namespace: Namespace
    private let mask: Int64
    private let aliases = Mutex(Aliases())
    /// Lets lookups skip the lock for tenants that never had an alias.
    private let hasAliases = Atomic(false)
    /// Serialises grants, so that a number cannot get both its usual ID and an alias.
    private let granting = Mutex<Void>(())

    init(of tenant: Namespace, in registry: Registry) {
        namespace = tenant.with(.leaseAliases)
        mask =
            tenant == .default ? 0 : Int64(bitPattern: FNV1a(tenant.tenant.utf8).value & (1 << LeaseService.idBits - 1))
        registry.addObserver(self, of: tenant)
        let stored = registry.range(namespace: namespace, lower: [], upper: nil).entries
        aliases.withLock { aliases in
            // Aliases that the observer has seen in the meantime are more recent.
            for entry in stored where entry.lease.map({ aliases.numbers[$0] == nil }) == true {
                add(entry, to: &aliases)
            }
        }
    }

    func id(of number: Int64) -> LeaseID {
        if hasAliases.load(ordering: .acquiring), let id = aliases.withLock({ $0.ids[number] }) { return id }
        return LeaseID(masked(number))
    }

    func number(of id: LeaseID) -> Int64 {
        if hasAliases.load(ordering: .acquiring), let number = aliases.withLock({ $0.numbers[id] }) { return number }
        return masked(id.rawValue)
    }

    /// Its own inverse. 0 means no lease and maps to itself.
    private func masked(_ number: Int64) -> Int64 { number == 0 || number == mask ? number : number ^ mask }

    /// Grants a lease with the given number. Throws `leaseExists` only if this tenant already has that number.
    func grant(_ number: Int64, milliseconds: Int64, in registry: Registry) throws(RegistryError) {
        let tenant = namespace.with(.registrations)
        try granting.withLock { (_) throws(RegistryError) in
            let usual = id(of: number)
            do throws(RegistryError) {
                _ = try registry.grantLease(id: usual, milliseconds: milliseconds, in: tenant)
            } catch {
                guard case .leaseExists = error, registry.lease(usual, in: tenant) == nil else { throw error }
                try grantAliased(number, milliseconds: milliseconds, in: registry)
            }
        }
    }

    private func grantAliased(_ number: Int64, milliseconds: Int64, in registry: Registry) throws(RegistryError) {
        let lease = try registry.grantLease(id: nil, milliseconds: milliseconds, in: namespace)
        do throws(RegistryError) {
            try registry.apply([
                .put(namespace: namespace, key: Array(String(number).utf8), value: .bytes([]), lease: .shared(lease.id))
            ])
        } catch {
            // If this fails too, the unreachable lease expires on its own.
            _ = try? registry.revokeLease(lease.id, in: namespace)
            throw error
        }
    }

    // MARK: Observing the store

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        guard batch.concerns(namespace) else { return }
        aliases.withLock { aliases in
            for change in batch.changes where change.namespace == namespace {
                if let previous = change.previous, previous.lease != change.current?.lease {
                    remove(previous, from: &aliases)
                }
                if let current = change.current { add(current, to: &aliases) }
            }
        }
    }

    private static func alias(_ entry: Entry) -> (number: Int64, id: LeaseID)? {
        guard let number = Int64(String(decoding: entry.key, as: UTF8.self)), let id = entry.lease else { return nil }
        return (number, id)
    }

    private func add(_ entry: Entry, to aliases: inout Aliases) {
        guard let (number, id) = Self.alias(entry) else { return }
        aliases.ids[number] = id
        aliases.numbers[id] = number
        hasAliases.store(true, ordering: .releasing)
    }

    private func remove(_ entry: Entry, from aliases: inout Aliases) {
        guard let (number, id) = Self.alias(entry) else { return }
        aliases.ids[number] = nil
        aliases.numbers[id] = number
        aliases.ended.append(id)
        guard aliases.ended.count > Self.maxEnded else { return }
        let oldest = aliases.ended.removeFirst()
        // A lease that expired on another node can come back if its client kept it alive here.
        if aliases.numbers[oldest].flatMap({ aliases.ids[$0] }) != oldest { aliases.numbers[oldest] = nil }
    }
}
