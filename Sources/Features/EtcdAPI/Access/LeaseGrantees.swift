import APISupport
import RegistryStore
import Synchronization

/// Remembers the scope that each lease was granted to, because a lease without keys shows no owner.
///
/// A `LeaseSignature` decides for the leases that this process has not granted. This table also knows those whose ID
/// the client chose, and lets a wider scope use a lease. It has at most two rows for each lease of the store, and
/// `minRows`.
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

    /// Whether a lease exists and was granted to a scoped token.
    func isOfScopedToken(_ number: Int64, in context: V3Context) -> Bool {
        let lease: LeaseID = context.leaseID(number)
        let isScoped: Bool =
            state.withLock { $0.scopes[lease] }.map { $0 != nil }
            ?? LeaseSignature.isForeign(number, to: nil, nodeTag: Int64(context.keyspace.numbers.tag))
        return isScoped && context.keyspace.registry.lease(lease) != nil
    }

    /// Throws if a lease has no keys, and was granted to a credential that the token's scope does not include.
    func check(_ number: Int64, in context: V3Context, for access: ScopedAccess) throws(RegistryError) {
        let lease: LeaseID = context.leaseID(number)
        let isForeign: Bool =
            state.withLock { $0.scopes[lease] }.map { $0.map(access.scope.includes) != true }
            ?? LeaseSignature.isForeign(number, to: access.scope, nodeTag: Int64(context.keyspace.numbers.tag))
        guard isForeign, access.registry.lease(lease) != nil, access.registry.keyCount(of: lease) == 0 else { return }
        throw .needsUnscopedToken("using a lease that was granted to another scope")
    }
}
