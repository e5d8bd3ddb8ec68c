/// Tracks the desired and the written state of a remote registry, and computes the remaining steps. It does no I/O:
/// listings, results and the time in milliseconds are inputs.
struct PublisherCore: Sendable {
    enum Step: Hashable, Sendable {
        case register(PublishedService)
        case refresh(PublishedService)
        case deregister(PublishedService)
    }

    /// A registration that the registry has accepted.
    private struct Written: Sendable {
        let service: PublishedService
        /// The interval between refreshes; nil without a lease. `due` is the time of the next one.
        let refreshInterval: Int64?
        var due: Int64?
        /// Whether the registry may have lost it.
        var mayBeLost = false
    }

    private struct Rejection: Sendable {
        let service: PublishedService
        let until: Int64
    }

    /// The delay before retrying a registration that the registry rejected.
    private static let rejectionRetryDelay: Int64 = 600_000

    let hasGlobalIDs: Bool
    /// The interval between refreshes; nil means a third of the lease.
    let renewal: Int64?

    private var wanted: [PublishedService.Key: PublishedService] = [:]
    private var written: [PublishedService.Key: Written] = [:]
    private var rejections: [PublishedService.Key: Rejection] = [:]

    init(hasGlobalIDs: Bool, renewal: Int64? = nil) {
        self.hasGlobalIDs = hasGlobalIDs
        self.renewal = renewal
    }

    /// Returns the key by which the registry identifies a registration.
    private func targetKey(_ key: PublishedService.Key) -> PublishedService.Key {
        hasGlobalIDs ? PublishedService.Key(service: "", id: key.id) : key
    }

    /// Sets the desired registrations. If several have the same key in the registry, the first wins.
    mutating func want(_ services: [PublishedService]) {
        wanted = Dictionary(services.map { (targetKey($0.key), $0) }) { first, _ in first }
        rejections = rejections.filter { wanted[$0.key] == $0.value.service }
    }

    /// Whether a key in the registry belongs to a desired registration.
    func wants(_ key: PublishedService.Key) -> Bool { wanted[targetKey(key)] != nil }

    /// Marks all registrations as possibly lost, so that they are written again.
    mutating func markAllPossiblyLost() { for key in written.keys { written[key]?.mayBeLost = true } }

    /// Takes the registry's actual keys and marks the missing registrations as lost.
    mutating func reconcile(_ keys: [PublishedService.Key]) {
        let present = Set(keys.map(targetKey))
        for key in written.keys where !present.contains(key) { written[key]?.mayBeLost = true }
    }

    /// Whether any written registration has no lease, and so is never refreshed.
    var hasPermanent: Bool { written.values.contains { $0.refreshInterval == nil } }

    /// Returns the pending steps in order. Registrations come before removals, so a service that moves always has an
    /// instance.
    func steps(now: Int64) -> [Step] {
        var steps: [Step] = []
        for (targetKey, service) in wanted.sorted(by: { $0.key < $1.key }) {
            if let rejection = rejections[targetKey], rejection.until > now { continue }
            guard let known = written[targetKey], known.service == service, !known.mayBeLost else {
                // Deregister first, because the registry may retain the old check's status.
                if let old = written[targetKey]?.service, old.check != service.check { steps.append(.deregister(old)) }
                steps.append(.register(service))
                continue
            }
            if let due = known.due, due <= now { steps.append(.refresh(service)) }
        }
        let gone = written.filter { wanted[$0.key] == nil }.sorted { $0.key < $1.key }
        return steps + gone.map { .deregister($0.value.service) }
    }

    /// - Parameter lease: The granted lease in seconds, if it differs from the requested one.
    mutating func done(_ step: Step, lease: Int? = nil, now: Int64) {
        switch step {
        case .register(let service):
            let seconds = lease ?? service.lease
            // The configured interval does not apply to a lease that differs from the requested one.
            let refreshInterval = seconds.map {
                lease == nil ? renewal ?? $0.thirdInMilliseconds : $0.thirdInMilliseconds
            }
            written[targetKey(service.key)] = Written(
                service: service, refreshInterval: refreshInterval, due: refreshInterval.map { now + $0 })
            rejections[targetKey(service.key)] = nil
        case .refresh(let service):
            let targetKey = targetKey(service.key)
            let due = written[targetKey]?.refreshInterval.map { now + $0 }
            written[targetKey]?.due = due
        case .deregister(let service): written[targetKey(service.key)] = nil
        }
    }

    /// Records that the registry rejected a step.
    mutating func refused(_ step: Step, now: Int64) {
        switch step {
        case .register(let service), .refresh(let service):
            rejections[targetKey(service.key)] = Rejection(service: service, until: now + Self.rejectionRetryDelay)
        case .deregister(let service): written[targetKey(service.key)] = nil
        }
    }
}

extension Int {
    /// The refresh interval for a lease of this many seconds. A third allows two attempts to fail.
    fileprivate var thirdInMilliseconds: Int64 { Int64(self) * 1000 / 3 }
}
