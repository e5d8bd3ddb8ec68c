import Synchronization

/// Divides a node-wide pool of slots, such as event streams or watches, among tenants.
///
/// A tenant gets another slot only while it holds fewer than are free. A single tenant can therefore take half of the
/// pool, the next one half of the rest, and so on; a tenant that holds none gets one as long as any is free. On a
/// server without tenants every request is admitted, and only the caller's own limit applies.
package final class TenantShare: Sendable {
    /// A slot that is released when the last reference to it is dropped.
    package final class Slot: Sendable {
        private let share: TenantShare
        private let tenant: Namespace

        fileprivate init(_ share: TenantShare, _ tenant: Namespace) {
            self.share = share
            self.tenant = tenant
        }

        deinit { share.release(1, for: tenant) }
    }

    private struct State {
        var total = 0
        /// Has no entry for tenants without slots, so it is never larger than the pool.
        var slotCounts: [Namespace: Int] = [:]
    }

    private let isEnforced: Bool
    private let state = Mutex(State())

    package init(_ limits: RegistryLimits) { isEnforced = limits.hasTenants }

    /// Takes one slot from a pool of `limit`; returns false if the tenant has used up its share.
    package func acquire(for tenant: Namespace, limit: Int) -> Bool {
        guard isEnforced else { return true }
        return state.withLock { state in
            guard state.slotCounts[tenant, default: 0] < limit - state.total else { return false }
            state.slotCounts[tenant, default: 0] += 1
            state.total += 1
            return true
        }
    }

    /// Returns slots that were taken with `acquire`.
    package func release(_ count: Int, for tenant: Namespace) {
        guard isEnforced else { return }
        state.withLock { state in
            state.slotCounts[tenant] = state.slotCounts[tenant].flatMap { $0 > count ? $0 - count : nil }
            state.total -= count
        }
    }

    /// Like `acquire`, but the slot releases itself.
    package func slot(for tenant: Namespace, limit: Int) -> Slot? {
        acquire(for: tenant, limit: limit) ? Slot(self, tenant) : nil
    }
}
