import GRPC
package import HTTPServer
package import RegistryStore
import Synchronization

/// The etcd door of each tenant: the same services, each over its own tenant's keys alone.
///
/// The default tenant's is always there. Another's is made when somebody asks for it, or when the tenant has a
/// directory that is to end, and stays until the bound is reached: then the one that was asked for longest ago goes, of
/// those that no request uses and that have no directory to end. Where all are needed, further tenants are refused
/// (503).
package final class EtcdTenants: Sendable {
    package struct Counts: Sendable, Equatable {
        /// Tenants beside the default one that have a door now.
        package var open = 0
        /// Doors that made room for others.
        package var dropped = 0
        /// Requests of tenants for whom there was no room.
        package var refused = 0
    }

    /// Keeps a door open as long as somebody has it.
    final class Use: Sendable {
        let handler: EtcdHTTPHandler
        init(_ handler: EtcdHTTPHandler) { self.handler = handler }
    }

    private struct Place {
        let handler: EtcdHTTPHandler
        weak var use: Use?
        var lastUse: Int64
    }

    private struct State {
        var places: [Namespace: Place] = [:]
        var counts = Counts()
        /// What doors had counted that are gone.
        var past = EtcdCounters()
        /// When tenants with directories are looked for next, in monotonic milliseconds.
        var nextLook = Int64.min
    }

    /// The default tenant's.
    package let own: EtcdHTTPHandler
    private let bound: Int
    /// Held while a door is made, so that no two of one tenant are.
    private let state = Mutex(State())

    /// Other nodes may put directories and go before these end.
    private static let lookMilliseconds: Int64 = 10_000

    /// - Parameter bound: doors of other tenants that are open at once.
    package init(_ own: EtcdHTTPHandler, bound: Int = 256) {
        self.own = own
        self.bound = bound
        own.doors?.tenants = self
    }

    private var registry: Registry { own.keyspace.registry }
    private var clock: RegistryClock { own.keyspace.clock }

    package var counts: Counts {
        state.withLock { state in
            var counts = state.counts
            counts.open = state.places.count
            return counts
        }
    }

    /// Adds what the doors of other tenants have done to the counters of the default one's, or of its port.
    package func add(to counters: inout EtcdCounters) {
        let (handlers, past) = state.withLock { ($0.places.values.map(\.handler), $0.past) }
        counters.add(past)
        for handler in handlers { counters.add(handler.ownCounters) }
    }

    // MARK: Requests

    /// Answers a request for a tenant.
    package func answer(to call: HTTPCall, of namespace: Namespace) async -> HTTPAnswer {
        guard !namespace.isOfSameTenant(as: .default) else { return await own.reply(to: call).answer }
        let use: Use
        do throws(V2Error) {
            use = try enter(namespace.with(.registrations))
        } catch {
            return EtcdAnswer(status: error.httpStatus, contentType: .json, body: error.json).reply.answer
        }
        defer { withExtendedLifetime(use) {} }
        let answer = await use.handler.reply(to: call).answer
        guard case .stream(let body) = answer.body else { return answer }
        return HTTPAnswer(
            status: answer.status, headers: answer.headers,
            body: .stream { send in
                try await body(send)
                _ = use
            })
    }

    /// The door of a tenant for a call of v3.
    func use(of namespace: Namespace) throws(GRPCStatus) -> Use {
        do throws(V2Error) {
            return try enter(namespace.with(.registrations))
        } catch {
            throw GRPCStatus(.resourceExhausted, "regdns: \(String(decoding: error.cause, as: UTF8.self))")
        }
    }

    private func enter(_ tenant: Namespace) throws(V2Error) -> Use {
        do throws(RegistryError) {
            try tenant.checkName()
        } catch {
            throw own.keyspace.v2Error(error)
        }
        let now = clock.monotonicMilliseconds()
        return try state.withLock { state throws(V2Error) in
            guard let handler = open(tenant, &state, now: now) else {
                state.counts.refused += 1
                throw V2Error(.overloaded, cause: "namespaces: at most \(bound) can be active concurrently")
            }
            let use = state.places[tenant]?.use ?? Use(handler)
            state.places[tenant]?.use = use
            return use
        }
    }

    /// The door of a tenant, made if need be; nil when there is no room.
    private func open(_ tenant: Namespace, _ state: inout State, now: Int64) -> EtcdHTTPHandler? {
        if let place = state.places[tenant] {
            state.places[tenant]?.lastUse = now
            return place.handler
        }
        guard state.places.count < bound || makeRoom(&state) else { return nil }
        let handler = own.door(of: tenant)
        state.places[tenant] = Place(handler: handler, lastUse: now)
        return handler
    }

    private func makeRoom(_ state: inout State) -> Bool {
        let idle = state.places.filter { $0.value.use == nil && !$0.value.handler.keyspace.endsDirectories }
        guard let (tenant, place) = idle.min(by: { $0.value.lastUse < $1.value.lastUse }) else { return false }
        registry.removeObservers(of: tenant)
        state.places[tenant] = nil
        var done = place.handler.ownCounters
        // What it remembered is gone with it.
        (done.rememberedDirectories, done.rememberedCreations) = (0, 0)
        state.past.add(done)
        state.counts.dropped += 1
        return true
    }

    // MARK: Directories

    /// All key spaces that are open, after those were opened whose directories are to end.
    private func keyspaces(now: Int64) -> [Keyspace] {
        state.withLock { state in
            if now >= state.nextLook {
                state.nextLook = now &+ Self.lookMilliseconds
                openForDirectories(&state, now: now)
            }
            return [own.keyspace] + state.places.values.map(\.handler.keyspace)
        }
    }

    private func openForDirectories(_ state: inout State, now: Int64) {
        for namespace in registry.namespaces() where namespace.kind == .directories {
            let tenant = namespace.with(.registrations)
            guard tenant != .default, state.places[tenant] == nil,
                DirectoryMarker.all(in: registry, of: namespace).contains(where: { DirectoryMarker($0).end != nil })
            else { continue }
            // Without room they end when there is some.
            _ = open(tenant, &state, now: now)
        }
    }

    /// `Keyspace.expireDirectories` for all tenants.
    @discardableResult
    package func expireDirectories(at now: Int64? = nil) -> Bool {
        let now = now ?? clock.monotonicMilliseconds()
        return keyspaces(now: now).map { $0.expireDirectories(at: now) }.allSatisfy { $0 }
    }

    /// `Keyspace.extendDirectories` for all tenants.
    package func extendDirectories(afterPause milliseconds: Int64) {
        for keyspace in keyspaces(now: clock.monotonicMilliseconds()) {
            keyspace.extendDirectories(afterPause: milliseconds)
        }
    }

    /// `Keyspace.expireDirectories(through:)` for all tenants.
    package func expireDirectories(through writer: any RegistryWriter) async -> Bool {
        for keyspace in keyspaces(now: clock.monotonicMilliseconds()) {
            guard await keyspace.expireDirectories(through: writer) else { return false }
        }
        return true
    }
}
