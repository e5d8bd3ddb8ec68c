/// The write interface that the APIs use: either the registry itself or the external store that it mirrors.
package protocol RegistryWriter: Sendable {
    /// Applies a batch of intents atomically. The changes are visible in this node's registry on return, or soon after.
    @discardableResult
    func apply(_ intents: [Intent]) async throws(RegistryError) -> Receipt

    /// Handles a heartbeat for an instance ID. Throws `notFound` if the instance does not exist.
    func renew(namespace: Namespace, id: String) async throws(RegistryError)

    /// A non-blocking `renew`. Returns false and does nothing if it would have to wait.
    func tryRenew(namespace: Namespace, id: String) throws(RegistryError) -> Bool

    /// False while the registry mirrors a store that has not been read yet. An empty registry then means "unknown", not
    /// "no entries".
    var hasContent: Bool { get }

    /// Whether a batch with preconditions is restricted to writing a single registration with an explicit value.
    var takesSingleWrites: Bool { get }

    /// Fetches an instance from the external store into the mirror, if the mirror has not received it yet.
    func fetchMissing(namespace: Namespace, id: String) async throws(RegistryError)

    /// Grants a lease that can be attached to many keys of the namespace's tenant. If `id` is nil, the store chooses
    /// one. Throws `leaseExists`.
    func grantLease(id: LeaseID?, milliseconds: Int64, in namespace: Namespace) async throws(RegistryError) -> LeaseInfo

    /// Revokes a lease and deletes its keys. Throws `unknownLease` if the lease does not exist or belongs to another
    /// tenant.
    @discardableResult
    func revokeLease(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> Receipt

    /// Renews a lease. Throws `unknownLease` if the lease does not exist or belongs to another tenant.
    func keepAlive(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> LeaseInfo
}

extension RegistryWriter {
    package func tryRenew(namespace: Namespace, id: String) throws(RegistryError) -> Bool { false }
    package var hasContent: Bool { true }
    package var takesSingleWrites: Bool { false }
    package func fetchMissing(namespace: Namespace, id: String) async throws(RegistryError) {}
}

extension Registry: RegistryWriter {}
