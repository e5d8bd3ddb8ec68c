import APISupport
import RegistryStore
import Synchronization

/// Remembers the scope that each lease was granted to, because a lease without keys shows no owner.
///
/// Other nodes learn of a lease only with its first key, so this is not replicated. It has at most two rows for each
/// lease of the store, and `minRows`.
final class LeaseGrantees: Sendable {
    private struct State {
        /// A nil scope stands for a credential without one.
        var scopes: [LeaseID: TokenScope?] = [:]
        /// The number of rows at which those of ended leases are removed.
        var maxRows: Int = minRows
    }

    private static let minRows: Int = 1_024

    private let state = Mutex(State())

    func record(_ lease: LeaseID, grantedTo scope: TokenScope?, in registry: Registry) {
        state.withLock { state in
            state.scopes[lease] = .some(scope)
            guard state.scopes.count >= state.maxRows else { return }
            state.scopes = state.scopes.filter { registry.lease($0.key) != nil }
            state.maxRows = max(Self.minRows, 2 * state.scopes.count)
        }
    }

    /// Throws if a lease has no keys, and was granted to a credential that the token's scope does not include.
    func check(_ lease: LeaseID, for access: ScopedAccess) throws(RegistryError) {
        guard let grantee = state.withLock({ $0.scopes[lease] }), grantee.map(access.scope.includes) != true,
            access.registry.lease(lease) != nil, access.registry.keyCount(of: lease) == 0
        else { return }
        throw .needsUnscopedToken("using a lease that was granted to another scope")
    }
}
