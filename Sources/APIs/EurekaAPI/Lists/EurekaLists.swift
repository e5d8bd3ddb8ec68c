import APISupport
import HTTPServer
import RegistryStore
import ServerRuntime

/// Builds the responses that list applications and instances.
struct EurekaLists: Sendable {
    private let registry: Registry
    let deltaLog: DeltaLog
    let cache: ListCache

    /// The number of instances processed before yielding to other requests.
    private static let instancesPerYield = 256
    /// No instance is encoded in fewer bytes than this.
    private static let minInstanceBytes = 200

    init(registry: Registry, clock: RegistryClock, memory: MemoryPlan) {
        self.registry = registry
        deltaLog = DeltaLog(
            observing: registry, clock: clock, maxBytes: memory.scaled(DeltaLog.maxBytes, like: .eurekaLists))
        cache = ListCache(observing: registry, clock: clock, maxBytes: memory.bytes(for: .eurekaLists))
    }

    /// An application's displayed name and its instances.
    private struct Group {
        let name: String
        var items: [ListedInstance] = []
    }

    private func groups(_ items: [ListedInstance], in dialect: Dialect) throws(APIError) -> [Group] {
        // The groups of a list that is far too long would take more memory than the largest response.
        try ResponseLimit.check(items.count * Self.minInstanceBytes)
        var groups: [Group] = []
        var offsets: [String: Int] = [:]
        for item in items {
            guard let service = item.entry.identity?.service else { continue }
            let name = dialect.displayName(app: service)
            let offset = offsets[name] ?? groups.count
            if offset == groups.count {
                offsets[name] = offset
                groups.append(Group(name: name))
            }
            groups[offset].items.append(item)
        }
        return groups
    }

    private func write(
        _ group: Group, _ dialect: Dialect, into writer: inout DocumentWriter, _ meter: inout ResponseMeter
    ) async throws(APIError) {
        writer.member("name", group.name)
        writer.beginList("instance")
        for (index, item) in group.items.enumerated() {
            if index % Self.instancesPerYield == Self.instancesPerYield - 1 { await Task.yield() }
            guard let view = EurekaView(item.entry) else { continue }
            writer.beginItem("instance")
            writer.fields(view.jsonFields(registry.leaseInfo(of: item.entry), action: item.action, in: dialect))
            writer.endObject()
            try meter.check(writer.size)
        }
        writer.endList()
    }

    func all(_ request: EurekaRequest) async throws(APIError) -> HTTPResponse {
        try await cache.response(for: request.listKey) { () async throws(APIError) in
            // Read the revision before the list. A client that sees a later change twice loses nothing.
            let revision = registry.revision
            let entries = registry.instances(namespace: request.namespace)
            let response = try await LargeListLimiter.shared.write(of: entries.count) { () async throws(APIError) in
                try await respond(request, entries.map { ListedInstance(entry: $0) }, revision: revision)
            }
            return (response, entries.count)
        }
    }

    /// Responds with the instances that have the VIP address in the path. In Netflix's dialect, returns nil if there
    /// are none.
    func vip(_ request: EurekaRequest, isSecure: Bool) async throws(APIError) -> HTTPResponse? {
        let revision = registry.revision
        let entries = registry.instances(namespace: request.namespace)
        return try await LargeListLimiter.shared.write(of: entries.count) {
            () async throws(APIError) -> HTTPResponse? in
            let found = await instances(entries) { $0.has(vip: request.name, isSecure: isSecure, in: request.dialect) }
            if found.isEmpty, request.dialect == .netflix { return nil }
            return try await respond(request, found, revision: revision)
        }
    }

    private func instances(_ entries: [Entry], where isWanted: (EurekaView) -> Bool) async -> [ListedInstance] {
        var found: [ListedInstance] = []
        for (index, entry) in entries.enumerated() {
            if index % Self.instancesPerYield == Self.instancesPerYield - 1 { await Task.yield() }
            if let view = EurekaView(entry), isWanted(view) { found.append(ListedInstance(entry: entry)) }
        }
        return found
    }

    /// Responds with the delta and the hash code of the full list. A client whose hash code differs fetches the full
    /// list.
    func changes(_ request: EurekaRequest) async throws(APIError) -> HTTPResponse {
        let revision = registry.revision
        guard let changes = deltaLog.changes(in: request.namespace) else {
            // No list has this hash code, so every client fetches the full list.
            var response = try await self.respond(request, [], revision: revision, hash: "INCOMPLETE_1_")
            response.headers[.errorDetail] = "the delta is incomplete; fetch the full list from apps"
            return response
        }
        let list = DeltaList(changes, in: registry, request.namespace)
        let hash = Self.hash(of: registry.instances(namespace: request.namespace))
        return try await respond(request, list.items, revision: revision, hash: hash)
    }

    /// - Parameter hash: The hash code to report; nil computes it from `items`.
    private func respond(
        _ request: EurekaRequest, _ items: [ListedInstance], revision: Int64, hash: String? = nil
    ) async throws(APIError) -> HTTPResponse {
        var writer = request.writer
        writer.beginObject("applications")
        if request.dialect == .netflix {
            writer.member("versions__delta", "\(revision)")
            writer.member("apps__hashcode", hash ?? Self.hash(of: items.lazy.map(\.entry)))
        }
        let groups = try groups(items, in: request.dialect)
        var meter = ResponseMeter()
        // Amalgam8 omits an empty list.
        if !groups.isEmpty || request.dialect == .netflix {
            writer.beginList("application")
            for group in groups {
                writer.beginItem("application")
                try await write(group, request.dialect, into: &writer, &meter)
                writer.endObject()
            }
            writer.endList()
        }
        writer.endObject()
        return writer.response()
    }

    /// Returns Eureka's hash code of a list: the number of instances per status, such as `DOWN_1_UP_2_`.
    static func hash(of entries: some Sequence<Entry>) -> String {
        var stored: [String: Int] = [:]
        for entry in entries { stored[entry.status, default: 0] += 1 }
        var counts: [String: Int] = [:]
        for (status, count) in stored { counts[EurekaInstance.normalized(status: status), default: 0] += count }
        return hash(counts)
    }

    /// - Parameter counts: The number of instances per status.
    static func hash(_ counts: [String: Int]) -> String {
        counts.sorted { $0.key < $1.key }.map { "\($0.key)_\($0.value)_" }.joined()
    }

    /// Responds with one application; nil if it has no instances.
    func application(_ request: EurekaRequest, services: [String]) async throws(APIError) -> HTTPResponse? {
        let entries = services.flatMap { registry.instances(namespace: request.namespace, service: $0) }
        return try await LargeListLimiter.shared.write(of: entries.count) {
            () async throws(APIError) -> HTTPResponse? in
            let items = entries.map { ListedInstance(entry: $0) }
            guard let group = try groups(items, in: request.dialect).first else { return nil }
            var meter = ResponseMeter()
            var writer = request.writer
            writer.beginObject("application")
            try await write(group, request.dialect, into: &writer, &meter)
            writer.endObject()
            return writer.response()
        }
    }

    func instance(_ request: EurekaRequest, _ view: EurekaView) -> HTTPResponse {
        var writer = request.writer
        writer.beginObject("instance")
        writer.fields(view.jsonFields(registry.leaseInfo(of: view.entry), in: request.dialect))
        writer.endObject()
        return writer.response()
    }
}
