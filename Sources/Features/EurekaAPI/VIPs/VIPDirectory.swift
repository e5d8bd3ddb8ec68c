import APISupport
import RegistryStore

/// Decides which service a VIP address belongs to.
struct VIPDirectory: Sendable {
    let registry: Registry
    let clock: RegistryClock
    private let index: LazyIndex<VIPHolders>

    init(of registry: Registry, clock: RegistryClock, in memory: IndexMemory) {
        self.registry = registry
        self.clock = clock
        index = LazyIndex(VIPHolders(), of: registry, in: memory)
    }

    /// Returns the holders of each address. Pass all at once, because a namespace whose index does not fit is scanned.
    func holders(of addresses: [String], in tenant: Namespace) -> [[VIPHolders.Holder]] {
        addresses.isEmpty ? [] : addresses.map(index.current(tenant).holders(of:))
    }

    /// Whether an instance of the claim's service has its address. The sweeper needs no index for that.
    private func isInUse(_ claim: VIPClaim, in tenant: Namespace) -> Bool {
        registry.instances(namespace: tenant, ofServiceInAnyCase: claim.service).contains { Self.declares($0, claim) }
    }

    private static func declares(_ entry: Entry, _ claim: VIPClaim) -> Bool {
        entry.instance.map(addresses)?.contains { $0.uppercased() == claim.address } == true
    }

    func claim(of address: String, by service: String, in tenant: Namespace) -> VIPClaim? {
        registry.entry(namespace: tenant.with(.health), key: VIPClaim.recordKey(of: address, service: service))
            .flatMap(VIPClaim.init)
    }

    func hasClaims(in tenant: Namespace) -> Bool {
        registry.firstEntry(namespace: tenant.with(.health), keyPrefix: VIPClaim.recordPrefix) != nil
    }

    private func isClaimed(_ address: String, in tenant: Namespace) -> Bool {
        registry.firstEntry(namespace: tenant.with(.health), keyPrefix: VIPClaim.recordPrefix(of: address)) != nil
    }

    /// Returns the service that a claim yields to, or nil if it holds.
    func owner(overriding claim: VIPClaim, among holders: [VIPHolders.Holder], in tenant: Namespace) -> String? {
        holders.first { claim.yields(to: $0, claiming: self.claim(of: claim.address, by: $0.service, in: tenant)) }?
            .service
    }

    /// Returns the instances that have addresses which belong to other services, each with those addresses in upper
    /// case.
    func intruders(at addresses: Set<String>, in tenant: Namespace) -> [(entry: Entry, addresses: Set<String>)] {
        guard hasClaims(in: tenant) else { return [] }
        let claimed: [String] = addresses.filter { isClaimed($0, in: tenant) }
        var found: [[UInt8]: (entry: Entry, addresses: Set<String>)] = [:]
        for (address, holders) in zip(claimed, holders(of: claimed, in: tenant)) where holders.count > 1 {
            for service in Set(holders.map(\.service)) {
                guard let claim = claim(of: address, by: service, in: tenant),
                    owner(overriding: claim, among: holders, in: tenant) != nil
                else { continue }
                for entry in registry.instances(namespace: tenant, service: service) where Self.declares(entry, claim) {
                    found[entry.key, default: (entry, [])].addresses.insert(claim.address)
                }
            }
        }
        return Array(found.values)
    }

    /// Returns the writes that record the addresses which an instance has by right.
    ///
    /// - Parameter scope: Nil for a credential without one.
    /// - Returns: The writes that replace weaker claims of the service, which must precede the instance, and those of
    ///   new claims, which must not take its room.
    func rights(of instance: InstanceAttributes, writtenWith scope: TokenScope?, in tenant: Namespace)
        -> (replacing: [Intent], new: [Intent])
    {
        var writes: (replacing: [Intent], new: [Intent]) = ([], [])
        for address in Self.claimableAddresses(of: instance)
        where scope?.includes(service: address, origin: EurekaInstance.origin) != false {
            let put: Intent = VIPClaim(address: address, service: instance.service).put(in: tenant)
            if let stored = claim(of: address, by: instance.service, in: tenant) {
                if stored.since != nil { writes.replacing.append(put) }
            } else if isClaimed(address, in: tenant) || registry.shouldAddScopeRecord(isOptional: true) {
                writes.new.append(put)
            }
        }
        return writes
    }

    /// The addresses that an instance declares, without repetitions and without the name of its service.
    static func claimableAddresses(of instance: InstanceAttributes) -> [String] {
        var seen: Set<String> = [instance.service.uppercased()]
        return addresses(of: instance).filter { seen.insert($0.uppercased()).inserted }
    }

    /// The addresses that an instance declares.
    static func addresses(of instance: InstanceAttributes) -> [String] {
        let fields = StoredFields(of: instance)
        return [fields.text(.vipAddress), fields.text(.secureVipAddress)].flatMap { $0.split(separator: ",") }
            .map(String.init)
    }

    /// A claim lasts for a day after the last instance with its address, like a drain.
    var sweptKind: ScopeRecordSweeper.Kind {
        ScopeRecordSweeper.Kind(
            of: .instance, prefix: VIPClaim.recordPrefix, retentionMilliseconds: 24 * 3_600_000,
            gauge: ("regdns_eureka_vip_claims", "Records of which service may use a Eureka VIP address.")
        ) { record, tenant in
            VIPClaim(record).map { isInUse($0, in: tenant) } ?? false
        }
    }
}
