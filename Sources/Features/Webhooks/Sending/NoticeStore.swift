import JSON
import RegistryStore

/// One webhook's records in the store: its notices, and the claim of the node that is sending.
struct NoticeStore: Sendable {
    /// The records belong to no tenant. Every store supports this kind, and backups omit it.
    static let namespace: Namespace = .default.with(.health)
    static let keyPrefix: [UInt8] = Array("webhooks/".utf8)
    /// How long an open notice is retained. An incident that lasts longer is reported again.
    static let retentionMilliseconds: Int64 = 30 * 86_400_000
    /// The most notices in one write, which must fit in an etcd transaction.
    private static let batchSize: Int = 32

    private let environment: SenderEnvironment
    private let claimKey: [UInt8]
    private let noticePrefix: [UInt8]
    /// The stored notices, so that each is parsed only once.
    private var parsed: [String: (entry: Entry, notice: Notice)] = [:]
    /// The delivered events that the store does not show yet.
    private var unstored: [String: Notice] = [:]

    init(webhook id: String, _ environment: SenderEnvironment) {
        self.environment = environment
        claimKey = Self.keyPrefix + "\(id)/claim".utf8
        noticePrefix = Self.keyPrefix + "\(id)/notices/".utf8
    }

    // MARK: The claim

    var claim: Entry? { environment.registry.entry(namespace: Self.namespace, key: claimKey) }

    /// Returns a value for the claim that no other node or attempt has.
    func makeClaim() -> [UInt8] {
        let time: Int = Int(environment.clock.unixMilliseconds())
        return JSONValue.object([("node", .string(environment.node)), ("time", .integer(time))]).serialized()
    }

    /// Fails with `preconditionFailed` if the claim is no longer `previous`.
    func write(claim value: [UInt8], over previous: Entry?) async throws(RegistryError) {
        try await environment.writer.apply(
            Intent.put(.bytes(value), at: claimKey, in: Self.namespace, lease: .permanent, over: previous))
    }

    // MARK: Notices

    /// Returns the notices by the key of their incident.
    mutating func read() -> [String: Notice] {
        parsed = entries(withPrefix: noticePrefix).reduce(into: [:]) { all, entry in
            let key = String(decoding: entry.key.dropFirst(noticePrefix.count), as: UTF8.self)
            all[key] = parsed[key]?.entry === entry ? parsed[key] : Notice(entry.storedValue ?? []).map { (entry, $0) }
        }
        unstored = unstored.filter { key, notice in parsed[key].map { $0.notice.time < notice.time } ?? true }
        return parsed.mapValues(\.notice).merging(unstored) { _, newer in newer }
    }

    /// Records delivered events. This node does not repeat them even if `save` fails.
    mutating func add(_ notices: [Notice]) {
        for notice in notices { unstored[notice.incident.key] = notice }
    }

    /// Writes the notices that the store lacks. Each batch renews the claim, so that no node sends the remaining ones.
    func save() async throws(RegistryError) {
        var remaining: ArraySlice<Notice> = Array(unstored.values)[...]
        while !remaining.isEmpty {
            let puts: [Intent] = remaining.prefix(Self.batchSize).map {
                put(noticePrefix + $0.incident.key.utf8, $0.bytes)
            }
            try await environment.writer.apply(puts + [put(claimKey, makeClaim())])
            remaining = remaining.dropFirst(Self.batchSize)
        }
    }

    /// Removes the outdated records of all webhooks, including former ones. Beyond `limit`, it also removes this
    /// webhook's oldest notices whose incident is not in progress.
    mutating func sweep(limit: Int, inProgress: [String: Incident]) async {
        let now: Int64 = environment.clock.unixMilliseconds()
        var outdated: [Entry] = entries(withPrefix: Self.keyPrefix).filter { entry in
            guard let json = try? JSONValue.parse(entry.storedValue ?? []) else { return true }
            let isClosed: Bool = json.member("open")?.boolValue == false
            let time: Int64 = json.member("time")?.int64Value ?? 0
            return time < now - (isClosed ? Notice.seriesMilliseconds : Self.retentionMilliseconds)
        }
        let notices: [String: Notice] = read()
        let idle = notices.filter { inProgress[$0.key] == nil }.sorted { $0.value.time < $1.value.time }
        for (key, _) in idle.prefix(max(0, notices.count - limit)) {
            unstored[key] = nil
            if let entry = parsed[key]?.entry { outdated.append(entry) }
        }
        for entry in outdated {
            do throws(RegistryError) {
                try await environment.writer.apply([.expire(entry)])
            } catch {
                // Another node has removed or replaced the record. After any other error, the next sweep tries again.
                guard case .preconditionFailed = error else { return }
            }
        }
    }

    private func put(_ key: [UInt8], _ value: [UInt8]) -> Intent {
        .put(namespace: Self.namespace, key: key, value: .bytes(value), lease: .permanent)
    }

    private func entries(withPrefix prefix: [UInt8]) -> [Entry] {
        let keys = KeyRange(prefix: prefix)
        return environment.registry.range(namespace: Self.namespace, lower: keys.lower, upper: keys.upper).entries
    }
}
