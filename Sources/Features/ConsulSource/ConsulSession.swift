import Discovery
import HTTPClient
import JSON
import NIOHTTP1
import RegistryStore

/// Watches one Consul server. Tracks the blocking queries in flight and collects their results into updates.
final class ConsulSession {
    /// Instances by service name. An empty array means that the service was removed.
    enum Update {
        case all([String: [ConsulInstance]])
        case some([String: [ConsulInstance]])
    }

    /// The index and delay for the next round of a blocking query.
    private struct QueryCursor: Sendable {
        /// The `X-Consul-Index` of the last response, or 0 to return without blocking.
        var index: UInt64 = 0
        /// The delay before the query, which stops a constantly changing service from keeping both sides busy.
        var pause: Duration = .zero

        init() {}

        /// Starts over if the index went backwards, which means that another server responded or its state was reset.
        init(after last: UInt64, _ index: UInt64) {
            self.index = index < last ? 0 : index
            pause = index < last ? .seconds(1) : .milliseconds(100)
        }
    }

    private enum Event: Sendable {
        case names(Set<String>, QueryCursor)
        case service(String, [ConsulInstance], QueryCursor)
        /// The timer for reporting the collected changes has fired.
        case reportDue
        /// The timer for the periodic empty update has fired.
        case expiryDue
    }

    private typealias Events = ThrowingTaskGroup<Event, any Error>

    private let server: RegistryServers.Server
    private let maxConcurrentRequests: Int
    private let emit: (Update) -> Void

    /// The service names, or nil before the first response.
    private var names: Set<String>?
    /// Services that have not been queried yet. `waiting` holds those that wait for a free query slot.
    private var new: [String] = []
    private var waiting: [(name: String, cursor: QueryCursor)] = []
    /// Services with a query in flight. The value is whether it is the service's first query.
    private var inFlight: [String: Bool] = [:]
    private var changes: [String: [ConsulInstance]] = [:]
    /// True until the first update, which is the full listing, has been emitted.
    private var isFirst = true
    private var isReportScheduled = false

    /// The maximum number of concurrent first queries for new services.
    private static let maxInitialQueries = 16
    /// The blocking query wait times in seconds. The short one is used when services have to take turns.
    private static let (waitSeconds, shortWaitSeconds) = (60, 2)
    /// How long changes are collected, so that related ones are reported together.
    private static let batchDelay: Duration = .milliseconds(50)
    private static let expiryInterval: Duration = .seconds(10)

    /// - Parameters:
    ///   - maxConcurrentRequests: The maximum number of concurrent service queries, not counting those for new
    ///     services.
    ///   - emit: Receives the full listing first and then the changes, plus an empty update at regular intervals.
    init(_ server: RegistryServers.Server, maxConcurrentRequests: Int, emit: @escaping (Update) -> Void) {
        self.server = server
        self.maxConcurrentRequests = maxConcurrentRequests
        self.emit = emit
    }

    /// Runs until the server fails, or the task is cancelled.
    func run() async throws(SourceError) {
        do {
            try await withThrowingTaskGroup(of: Event.self) { group in
                defer { group.cancelAll() }
                queryNames(QueryCursor(), &group)
                wait(for: .expiryDue, Self.expiryInterval, &group)
                while let event = try await group.next() {
                    take(event, &group)
                    queryServices(&group)
                    scheduleReport(&group)
                }
            }
        } catch {
            throw error as? SourceError ?? server.sourceError("cannot be watched: \(error)")
        }
    }

    private func take(_ event: Event, _ group: inout Events) {
        switch event {
        case .names(let now, let cursor):
            let known = names ?? []
            for name in known.subtracting(now) { changes[name] = [] }
            new = new.filter(now.contains) + now.subtracting(known).filter { inFlight[$0] == nil }.sorted()
            waiting.removeAll { !now.contains($0.name) }
            names = now
            queryNames(cursor, &group)
        case .service(let name, let instances, let cursor):
            inFlight[name] = nil
            guard names?.contains(name) == true else { return }
            changes[name] = instances
            waiting.append((name, cursor))
        case .reportDue:
            isReportScheduled = false
            emit(isFirst ? .all(changes) : .some(changes))
            isFirst = false
            changes = [:]
        case .expiryDue:
            // An empty update lets `ConsulFeed` drop instances that have been missing for too long.
            if !isFirst { emit(.some([:])) }
            wait(for: .expiryDue, Self.expiryInterval, &group)
        }
    }

    private func scheduleReport(_ group: inout Events) {
        // Report nothing until every new service has had its first response.
        guard names != nil, !isReportScheduled, new.isEmpty, !inFlight.values.contains(true),
            isFirst || !changes.isEmpty
        else {
            return
        }
        isReportScheduled = true
        wait(for: .reportDue, isFirst ? .zero : Self.batchDelay, &group)
    }

    private func wait(for event: Event, _ time: Duration, _ group: inout Events) {
        group.addTask {
            try await RegistryServers.pause(time)
            return event
        }
    }

    // MARK: Queries

    private func queryNames(_ cursor: QueryCursor, _ group: inout Events) {
        let server = server
        group.addTask {
            let path = "/v1/catalog/services"
            let (json, next) = try await ConsulSession.fetch(
                server, path, cursor, waitSeconds: ConsulSession.waitSeconds)
            guard case .object(let fields) = json else {
                throw server.sourceError("sent an invalid Consul service list")
            }
            return .names(Set(fields.map(\.0)), next)
        }
    }

    private func queryServices(_ group: inout Events) {
        while !new.isEmpty, inFlight.values.count(where: { $0 }) < Self.maxInitialQueries {
            let name = new.removeFirst()
            inFlight[name] = true
            fetch(name, QueryCursor(), waitSeconds: Self.waitSeconds, &group)
        }
        let waitSeconds =
            waiting.count + inFlight.count > maxConcurrentRequests ? Self.shortWaitSeconds : Self.waitSeconds
        while !waiting.isEmpty, inFlight.count < maxConcurrentRequests {
            let (name, cursor) = waiting.removeFirst()
            inFlight[name] = false
            fetch(name, cursor, waitSeconds: waitSeconds, &group)
        }
    }

    private func fetch(_ name: String, _ cursor: QueryCursor, waitSeconds: Int, _ group: inout Events) {
        let server = server
        group.addTask {
            let path = "/v1/health/service/\(PercentEncoding.part(name))"
            let (json, next) = try await ConsulSession.fetch(server, path, cursor, waitSeconds: waitSeconds)
            guard let list = json.arrayValue else {
                throw server.sourceError("sent an invalid Consul instance list")
            }
            let instances = list.filter { !ConsulInstance.isRegdnsNode($0) }
            return .service(name, instances.compactMap { ConsulInstance($0, service: name) }, next)
        }
    }

    private static func fetch(
        _ server: RegistryServers.Server, _ path: String, _ cursor: QueryCursor, waitSeconds: Int
    ) async throws(SourceError) -> (JSONValue, QueryCursor) {
        try await RegistryServers.pause(cursor.pause)
        let query = cursor.index > 0 ? "?index=\(cursor.index)&wait=\(waitSeconds)s" : ""
        // Consul adds up to 1/16 of the wait time as jitter.
        let reply = try await server.get(
            path + query, wait: cursor.index > 0 ? .seconds(waitSeconds + waitSeconds / 16) : .zero)
        guard reply.status == 200 else { throw server.listError(reply, "services") }
        guard let index = reply.headers.first(name: "X-Consul-Index").flatMap({ UInt64($0) }), index > 0,
            let json = try? JSONValue.parse(reply.body)
        else { throw server.sourceError("sent a response that is not from the Consul API") }
        return (json, QueryCursor(after: cursor.index, index))
    }
}
