/// Records which tenant each granted lease belongs to, and how many each tenant has.
struct LeaseTenants {
    /// The granted leases of all tenants.
    private(set) var total = 0
    /// Leases of the default tenant are not stored: they are the ones missing here.
    private var leases = OrderedTree<TenantLeaseOrder>()
    private var counts: [Namespace: Int] = [:]

    func tenant(of id: LeaseID) -> Namespace {
        leases.isEmpty ? .default : leases.find(TenantLeaseOrder.probe(id))?.namespace ?? .default
    }

    func count(of tenant: Namespace) -> Int {
        tenant.hasSameTenant(as: .default) ? total - leases.count : counts[tenant.with(.registrations), default: 0]
    }

    /// Adds a lease that is not recorded yet.
    mutating func insert(_ id: LeaseID, of namespace: Namespace) {
        total += 1
        guard !namespace.hasSameTenant(as: .default) else { return }
        let tenant = namespace.with(.registrations)
        leases.insert(TenantLease(id: id, namespace: tenant))
        counts[tenant, default: 0] += 1
    }

    /// Removes a recorded lease.
    mutating func remove(_ id: LeaseID) {
        total -= 1
        let tenant = tenant(of: id)
        guard tenant != .default else { return }
        leases.remove(TenantLeaseOrder.probe(id))
        counts[tenant] = counts[tenant].flatMap { $0 > 1 ? $0 - 1 : nil }
    }
}
