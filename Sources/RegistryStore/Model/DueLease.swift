/// An expired lease that is a candidate for removal.
package struct DueLease: Hashable, Sendable {
    package var id: LeaseID
    package var namespace: Namespace
    /// The service of the lease's first entry, or nil if that entry is not an instance.
    package var service: String?
    /// The service's current number of instances, including this lease's.
    package var serviceCount: Int
    /// The number of the service's instances that would be removed with this lease. Only a granted lease can have more
    /// than one.
    package var instances = 1
    /// Whether the lease expired earlier and has been preserved since.
    package var isPreserved = false

    package init(id: LeaseID, namespace: Namespace, service: String?, serviceCount: Int) {
        self.id = id
        self.namespace = namespace
        self.service = service
        self.serviceCount = serviceCount
    }
}
