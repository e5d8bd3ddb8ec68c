/// Health and drains, for the components that maintain them.
extension Registry {
    /// Returns the registration as a put would store it now (`Registration.resolvingHealth`). `apply` and `plan` do
    /// this themselves; it is for external stores that encode their writes without a plan.
    package func resolvingHealth(of registration: Registration, in namespace: Namespace) -> Registration {
        locked { $0.core.resolvingHealth(of: registration, over: nil, in: namespace, now: clock.now) }
    }

    /// Returns the drain that applies to an instance according to the drain records: its own, or else its host's. It
    /// differs from the drain in `entry.health` until a registration has been amended.
    package func drain(for entry: Entry) -> Drain? { locked { $0.core.drains.drain(for: entry) } }

    /// Returns the instances that a drain of `host` applies to, in key order. The lock is held only to take a snapshot.
    package func instances(on host: ServiceHost, in namespace: Namespace) -> [Entry] {
        locked { $0.core.namespaces[namespace]?.byHost }?.instances(on: host) ?? []
    }

    /// Returns the number of a tenant's entries of all kinds, as an estimate of the work of listing them.
    package func entryCount(of tenant: Namespace) -> Int { locked { $0.core.sum(of: tenant) { $0.byKey.count } } }

    /// Tells the store which peers have just returned, so that their outdated health is corrected as it is merged.
    package func setSeniority(_ seniority: NodeSeniority) { locked { $0.core.seniority = seniority } }

    /// The node name in the data directory at startup, if it differs from `node`.
    package var formerNode: String? { locked { $0.formerNode } }

    /// The origin of the process that last wrote the data directory before startup.
    package var previousOrigin: UInt64? { locked { $0.previousOrigin } }

    /// Whether this process started without data that it had stored under its name.
    package var isNewcomer: Bool { locked { $0.previousOrigin == nil || $0.formerNode != nil } }

    /// Sets `formerNode`. The persistence layer calls this before it restores the content.
    package func setFormerNode(_ name: String?) { locked { $0.formerNode = name } }
}
