import DequeModule
import RegistryStore

/// The instances that a service's zones lack: those that are registered but do not resolve, and those that have
/// recently expired. The caller passes the time, in monotonic milliseconds.
///
/// They are recorded whether or not their service has a policy, because an observer cannot read the registry when one
/// arrives.
struct AbsentInstances {
    private struct Queue {
        /// Oldest first. It may also have instances that have returned since.
        var expiries: Deque<(entry: Entry, service: ServiceKey, time: Int64)> = []
        var bytes: Int = 0
        /// The size of those that have returned.
        var obsoleteBytes: Int = 0
    }

    /// How long an expired instance counts, in milliseconds.
    static let retention: Int64 = 600_000

    /// The most memory for one tenant's expired instances.
    private let maxBytes: Int
    /// By service and key.
    private var unhealthy: [ServiceKey: [[UInt8]: Entry]] = [:]
    private var expired: [ServiceKey: [[UInt8]: Entry]] = [:]
    /// By tenant number.
    private var queues: [Int: Queue] = [:]
    /// The expired instances that were not recorded because of the limit.
    private(set) var dropCount: Int = 0

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    var hasExpired: Bool { !expired.isEmpty }
    var expiredCount: Int { expired.values.reduce(0) { $0 + $1.count } }

    func count(of service: ServiceKey) -> Int { (unhealthy[service]?.count ?? 0) + (expired[service]?.count ?? 0) }
    func entries(of service: ServiceKey) -> [Entry] { (unhealthy[service] ?? [:]).values + expired(of: service) }
    func expired(of service: ServiceKey) -> [Entry] { Array((expired[service] ?? [:]).values) }

    mutating func insert(unhealthy entry: Entry, of service: ServiceKey) {
        unhealthy[service, default: [:]][entry.key] = entry
    }

    mutating func remove(unhealthy entry: Entry, of service: ServiceKey) {
        // A postponed removal may arrive after the key was written again.
        guard unhealthy[service]?[entry.key]?.modRevision == entry.modRevision else { return }
        unhealthy.remove(entry.key, of: service)
    }

    mutating func insert(expired entry: Entry, of service: ServiceKey, at time: Int64) {
        removeExpired(key: entry.key, of: service)
        guard (queues[service.tenant]?.bytes ?? 0) + entry.cost <= maxBytes else {
            dropCount += 1
            return
        }
        expired[service, default: [:]][entry.key] = entry
        queues[service.tenant, default: Queue()].expiries.append((entry, service, time))
        queues[service.tenant]?.bytes += entry.cost
    }

    /// Forgets an expired instance that has returned.
    @discardableResult
    mutating func removeExpired(key: [UInt8], of service: ServiceKey) -> Entry? {
        guard let entry = expired.remove(key, of: service), var queue = queues.removeValue(forKey: service.tenant)
        else { return nil }
        queue.obsoleteBytes += entry.cost
        if queue.obsoleteBytes > queue.bytes / 2 {
            let current = queue.expiries.filter { expired[$0.service]?[$0.entry.key] === $0.entry }
            queue = Queue(expiries: current, bytes: queue.bytes - queue.obsoleteBytes)
        }
        queues[service.tenant] = queue.expiries.isEmpty ? nil : queue
        return entry
    }

    /// Removes and returns up to `count` expired instances whose time is over.
    mutating func forget(now: Int64, count: Int) -> [Entry] {
        var forgotten: [Entry] = []
        for tenant in Array(queues.keys) {
            while forgotten.count < count, queues[tenant]?.expiries.first?.time ?? .max <= now - Self.retention,
                let (entry, service, _) = queues[tenant]?.expiries.popFirst()
            {
                queues[tenant]?.bytes -= entry.cost
                if expired[service]?[entry.key] === entry {
                    expired.remove(entry.key, of: service)
                    forgotten.append(entry)
                } else {
                    queues[tenant]?.obsoleteBytes -= entry.cost
                }
            }
            if queues[tenant]?.expiries.isEmpty == true { queues[tenant] = nil }
        }
        return forgotten
    }
}

extension [ServiceKey: [[UInt8]: Entry]] {
    @discardableResult
    fileprivate mutating func remove(_ key: [UInt8], of service: ServiceKey) -> Entry? {
        let entry: Entry? = self[service]?.removeValue(forKey: key)
        if self[service]?.isEmpty == true { self[service] = nil }
        // Release the capacity that an outage of many services needed.
        if isEmpty { self = [:] }
        return entry
    }
}
