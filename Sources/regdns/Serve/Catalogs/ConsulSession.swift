import Catalogs
import HTTPClient
import JSON
import NIOHTTP1
import RegistryStore

/// Watches one Consul server. Tracks the blocking queries in flight and collects their results into updates.
final class ConsulSession {
    /// Instances by service name. An empty array means that the service was removed.
    enum News {
        case all([String: [ConsulInstance]])
        case some([String: [ConsulInstance]])
    }

    /// The index and delay for the next round of a blocking query.
    private struct Turn: Sendable {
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
        case names(Set<String>, Turn)
        case service(String, [ConsulInstance], Turn)
        /// The timer for reporting the collected changes has fired.
        case telling
        case look
    }

    private typealias Events = ThrowingTaskGroup<Event, any Error>

    private let server: RegistryServers.Server
    private let questionsMax: Int
    private let tell: (News) -> Void

    /// The service names, or nil before the first response.
    private var names: Set<String>?
    /// Services that have not been queried yet. `waiting` holds those that wait for a free query slot.
    private var new: [String] = []
    private var waiting: [(name: String, turn: Turn)] = []
    /// Services with a query in flight. The value is whether it is the service's first query.
    private var asked: [String: Bool] = [:]
    private var news: [String: [ConsulInstance]] = [:]
    private var isFirst = true
    private var isTelling = false

    /// The maximum number of concurrent first queries for new services.
    private static let newMax = 16
    /// The blocking query wait times in seconds. The short one is used when services have to take turns.
    private static let (hold, shortHold) = (60, 2)
    /// How long changes are collected, so that related ones are reported together.
    private static let tellPause: Duration = .milliseconds(50)
    private static let lookPause: Duration = .seconds(10)

    /// - Parameters:
    ///   - questionsMax: The maximum number of concurrent service queries, not counting those for new services.
    ///   - tell: Receives the full listing first and then the changes, plus an empty update at regular intervals.
    init(_ server: RegistryServers.Server, questionsMax: Int, tell: @escaping (News) -> Void) {
        self.server = server
        self.questionsMax = questionsMax
        self.tell = tell
    }

    /// Runs until the server fails, or the task is cancelled.
    func run() async throws(CatalogFault) {
        do {
            try await withThrowingTaskGroup(of: Event.self) { group in
                defer { group.cancelAll() }
                askNames(Turn(), &group)
                wait(for: .look, Self.lookPause, &group)
                while let event = try await group.next() {
                    take(event, &group)
                    askServices(&group)
                    tellSoon(&group)
                }
            }
        } catch {
            throw error as? CatalogFault ?? server.fault("cannot be watched: \(error)")
        }
    }

    private func take(_ event: Event, _ group: inout Events) {
        switch event {
        case .names(let now, let turn):
            let known = names ?? []
            for name in known.subtracting(now) { news[name] = [] }
            new = new.filter(now.contains) + now.subtracting(known).filter { asked[$0] == nil }.sorted()
            waiting.removeAll { !now.contains($0.name) }
            names = now
            askNames(turn, &group)
        case .service(let name, let instances, let turn):
            asked[name] = nil
            guard names?.contains(name) == true else { return }
            news[name] = instances
            waiting.append((name, turn))
        case .telling:
            isTelling = false
            tell(isFirst ? .all(news) : .some(news))
            isFirst = false
            news = [:]
        case .look:
            // An empty update lets the catalog drop instances that have been missing for too long.
            if !isFirst { tell(.some([:])) }
            wait(for: .look, Self.lookPause, &group)
        }
    }

    private func tellSoon(_ group: inout Events) {
        // Report nothing until every new service has had its first response.
        guard names != nil, !isTelling, new.isEmpty, !asked.values.contains(true), isFirst || !news.isEmpty else {
            return
        }
        isTelling = true
        wait(for: .telling, isFirst ? .zero : Self.tellPause, &group)
    }

    private func wait(for event: Event, _ time: Duration, _ group: inout Events) {
        group.addTask {
            try await RegistryServers.pause(time)
            return event
        }
    }

    // MARK: Queries

    private func askNames(_ turn: Turn, _ group: inout Events) {
        let server = server
        group.addTask {
            let path = "/v1/catalog/services"
            let (json, next) = try await ConsulSession.ask(server, path, turn, hold: ConsulSession.hold)
            guard case .object(let members) = json else {
                throw server.fault("sent an invalid Consul service list")
            }
            return .names(Set(members.map(\.0)), next)
        }
    }

    private func askServices(_ group: inout Events) {
        while !new.isEmpty, asked.values.count(where: { $0 }) < Self.newMax {
            let name = new.removeFirst()
            asked[name] = true
            ask(name, Turn(), hold: Self.hold, &group)
        }
        let hold = waiting.count + asked.count > questionsMax ? Self.shortHold : Self.hold
        while !waiting.isEmpty, asked.count < questionsMax {
            let (name, turn) = waiting.removeFirst()
            asked[name] = false
            ask(name, turn, hold: hold, &group)
        }
    }

    private func ask(_ name: String, _ turn: Turn, hold: Int, _ group: inout Events) {
        let server = server
        group.addTask {
            let path = "/v1/health/service/\(PercentEncoding.part(name))"
            let (json, next) = try await ConsulSession.ask(server, path, turn, hold: hold)
            guard let list = json.arrayValue else {
                throw server.fault("sent an invalid Consul instance list")
            }
            return .service(name, list.compactMap { ConsulInstance($0, service: name) }, next)
        }
    }

    private static func ask(
        _ server: RegistryServers.Server, _ path: String, _ turn: Turn, hold: Int
    ) async throws(CatalogFault) -> (JSONValue, Turn) {
        try await RegistryServers.pause(turn.pause)
        let query = turn.index > 0 ? "?index=\(turn.index)&wait=\(hold)s" : ""
        // Consul adds up to 1/16 of the wait time as jitter.
        let reply = try await server.get(path + query, wait: turn.index > 0 ? .seconds(hold + hold / 16) : .zero)
        guard reply.status == 200 else { throw server.refusal(reply, "services") }
        guard let index = reply.headers.first(name: "X-Consul-Index").flatMap({ UInt64($0) }), index > 0,
            let json = try? JSONValue.parse(reply.body)
        else { throw server.fault("sent a response that is not from the Consul API") }
        return (json, Turn(after: turn.index, index))
    }
}
