/// A remote registry that services are published to.
///
/// `Publisher` handles scheduling and retries for all targets, so each call makes one attempt: it succeeds or throws a
/// `TargetError`.
package protocol RegistryTarget: Sendable {
    /// Checks that the registry responds.
    func checkConnection() async throws(TargetError)

    /// Creates or replaces an instance.
    ///
    /// - Returns: The granted lease in seconds, if it differs from the requested one.
    func register(_ service: PublishedService) async throws(TargetError) -> Int?

    /// Renews an instance's lease, and registers it again if the registry has lost it. Does nothing in registries
    /// without leases.
    func refresh(_ service: PublishedService) async throws(TargetError)

    /// Renews several leases in one request, if the registry supports that.
    ///
    /// - Returns: The services that must still be refreshed individually.
    func refreshBatch(_ services: [PublishedService]) async throws(TargetError) -> [PublishedService]

    /// Removes an instance. It is not an error if it does not exist.
    ///
    /// - Parameter node: The Consul catalog node that it was registered on.
    func deregister(_ key: PublishedService.Key, on node: PublishedService.Node?) async throws(TargetError)

    /// Returns all registrations, including those of other clients. Callers recognize their own by ID.
    func registered() async throws(TargetError) -> [PublishedService.Key]

    /// Whether IDs are unique across all services rather than within one service.
    var hasGlobalIDs: Bool { get }

    /// Whether the registry can mark an instance as out of service.
    var supportsOutOfService: Bool { get }

    /// The default lease in seconds; nil if registrations are permanent.
    var defaultLease: Int? { get }
}

extension RegistryTarget {
    package var hasGlobalIDs: Bool { false }
    package var supportsOutOfService: Bool { false }
    package var defaultLease: Int? { nil }

    package func refreshBatch(_ services: [PublishedService]) async throws(TargetError) -> [PublishedService] {
        services
    }
}

/// A failed request to a remote registry.
package struct TargetError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Sendable {
        /// The registry is unreachable or temporarily unavailable, so the request is retried.
        case unavailable
        /// The registry rejected the request and would do so again.
        case refused
    }

    package let kind: Kind
    /// The message, which includes the registry's address.
    package let reason: String

    package init(_ kind: Kind, _ reason: String) {
        self.kind = kind
        self.reason = reason
    }

    package var description: String { reason }
}
