import APISupport
import GRPC
package import HTTPServer
import Metrics
package import RegistryStore
import Synchronization

/// Manages one etcd handler per tenant, each restricted to that tenant's keys.
///
/// The default tenant's handler always exists. Others are created on the first request, or when the tenant has a
/// directory with a TTL. At the limit, the least recently used handler with no active request and no expiring directory
/// is evicted. If none can be evicted, further tenants get 503.
package final class EtcdTenants: Sendable {
    package struct Counts: Sendable, Equatable, MetricSet {
        package static let metricPrefix: String = "regdns_etcd_"

        @Metric(.gauge("tenants", "Namespaces other than the default that are currently loaded for the etcd APIs."))
        package var open = 0
        @Metric(
            .counter(
                "tenants_dropped",
                "Namespaces unloaded from the etcd APIs to make room for others; they reload on demand."))
        package var dropped = 0
        @Metric(.counter("tenants_refused", "etcd API requests rejected because too many namespaces were in use."))
        package var refused = 0
    }

    /// A reference to a tenant's handler that prevents its eviction.
    final class HandlerReference: Sendable {
        let handler: EtcdHTTPHandler
        init(_ handler: EtcdHTTPHandler) { self.handler = handler }
    }

    private struct Slot {
        let handler: EtcdHTTPHandler
        weak var reference: HandlerReference?
        var lastUse: Int64
    }

    private struct State {
        var slots: [Namespace: Slot] = [:]
        var counts = Counts()
        /// The accumulated counters of evicted handlers.
        var evictedCounters = EtcdCounters()
        /// The time of the next scan for tenants with expiring directories, in monotonic milliseconds.
        var nextScan = Int64.min
    }

    /// The default tenant's handler.
    package let defaultHandler: EtcdHTTPHandler
    private let maxTenants: Int
    /// The lock is held while a handler is created, so that a tenant never gets two.
    private let state = Mutex(State())
    private let hold: DirectoryHold

    /// The interval between scans. Another node may create a directory with a TTL and stop before it expires.
    private static let scanIntervalMilliseconds: Int64 = 10_000

    /// - Parameter maxTenants: The maximum number of handlers for non-default tenants.
    package init(_ defaultHandler: EtcdHTTPHandler, maxTenants: Int = 256) {
        self.defaultHandler = defaultHandler
        self.maxTenants = maxTenants
        hold = DirectoryHold(isHeld: defaultHandler.keyspace.registry.isMirror)
        defaultHandler.tenantHandlers?.tenants = self
    }

    private var registry: Registry { defaultHandler.keyspace.registry }
    private var clock: RegistryClock { defaultHandler.keyspace.clock }

    package var counts: Counts {
        state.withLock { state in
            var counts = state.counts
            counts.open = state.slots.count
            return counts
        }
    }

    /// Adds the counters of all non-default tenants to `counters`.
    package func add(to counters: inout EtcdCounters) {
        let (handlers, evictedCounters) = state.withLock { ($0.slots.values.map(\.handler), $0.evictedCounters) }
        counters.add(evictedCounters)
        for handler in handlers { counters.add(handler.tenantCounters) }
    }

    // MARK: Requests

    /// Handles a request with the tenant's handler.
    package func respond(to call: HTTPCall, of namespace: Namespace) async -> HTTPResponse {
        guard !namespace.hasSameTenant(as: .default) else { return await defaultHandler.reply(to: call).httpResponse }
        let reference: HandlerReference
        do throws(V2Error) {
            reference = try retainHandler(namespace.with(.registrations))
        } catch {
            return EtcdResponse(status: error.httpStatus, contentType: .json, body: error.json).reply.httpResponse
        }
        defer { withExtendedLifetime(reference) {} }
        let response = await reference.handler.reply(to: call).httpResponse
        guard case .stream(let body) = response.body else { return response }
        return HTTPResponse(
            status: response.status, headers: response.headers,
            body: .stream { send in
                try await body(send)
                _ = reference
            })
    }

    /// Returns a tenant's handler for a v3 call.
    func handlerReference(for namespace: Namespace) throws(GRPCStatus) -> HandlerReference {
        do throws(V2Error) {
            return try retainHandler(namespace.with(.registrations))
        } catch {
            throw GRPCStatus(.resourceExhausted, "regdns: \(String(decoding: error.cause, as: UTF8.self))")
        }
    }

    private func retainHandler(_ tenant: Namespace) throws(V2Error) -> HandlerReference {
        do throws(RegistryError) {
            try tenant.checkName()
        } catch {
            throw defaultHandler.keyspace.v2Error(error)
        }
        let now = clock.monotonicMilliseconds()
        return try state.withLock { state throws(V2Error) in
            guard let handler = open(tenant, &state, now: now) else {
                state.counts.refused += 1
                throw V2Error(.overloaded, cause: "namespaces: at most \(maxTenants) can be active concurrently")
            }
            let reference = state.slots[tenant]?.reference ?? HandlerReference(handler)
            state.slots[tenant]?.reference = reference
            return reference
        }
    }

    /// Returns a tenant's handler, creating it if necessary, or nil if there is no room.
    private func open(_ tenant: Namespace, _ state: inout State, now: Int64) -> EtcdHTTPHandler? {
        if let slot = state.slots[tenant] {
            state.slots[tenant]?.lastUse = now
            return slot.handler
        }
        guard state.slots.count < maxTenants || makeRoom(&state) else { return nil }
        let handler = defaultHandler.handler(for: tenant)
        state.slots[tenant] = Slot(handler: handler, lastUse: now)
        return handler
    }

    private func makeRoom(_ state: inout State) -> Bool {
        let idle = state.slots.filter { $0.value.reference == nil && !$0.value.handler.keyspace.hasDirectoriesToExpire }
        guard let (tenant, slot) = idle.min(by: { $0.value.lastUse < $1.value.lastUse }) else { return false }
        registry.removeObservers(of: tenant)
        state.slots[tenant] = nil
        var finalCounters = slot.handler.tenantCounters
        // These are gauges, and their state is discarded with the handler.
        (finalCounters.rememberedDirectories, finalCounters.rememberedCreations) = (0, 0)
        state.evictedCounters.add(finalCounters)
        state.counts.dropped += 1
        return true
    }

    // MARK: Directories

    /// Returns all open key spaces. Periodically, it first opens those that have expiring directories.
    private func keyspaces(now: Int64) -> [Keyspace] {
        state.withLock { state in
            if now >= state.nextScan {
                state.nextScan = now &+ Self.scanIntervalMilliseconds
                openForDirectories(&state, now: now)
            }
            return [defaultHandler.keyspace] + state.slots.values.map(\.handler.keyspace)
        }
    }

    private func openForDirectories(_ state: inout State, now: Int64) {
        for namespace in registry.namespaces() where namespace.kind == .directories {
            let tenant = namespace.with(.registrations)
            guard tenant != .default, state.slots[tenant] == nil,
                DirectoryMarker.all(in: registry, of: namespace).contains(where: { DirectoryMarker($0).end != nil })
            else { continue }
            // If there is no room, the directories expire after a later scan.
            _ = open(tenant, &state, now: now)
        }
    }

    private func allowsExpiry(acceptsRefreshes: Bool) -> Bool {
        hold.allowsExpiry(acceptsRefreshes: acceptsRefreshes) {
            state.withLock { $0.nextScan = .min }
            for keyspace in keyspaces(now: clock.monotonicMilliseconds()) { keyspace.restartLateDirectories() }
        }
    }

    /// `Keyspace.expireDirectories` for all tenants.
    @discardableResult
    package func expireDirectories(at now: Int64? = nil) -> Bool {
        let now = now ?? clock.monotonicMilliseconds()
        let isLoading = registry.completeness.has(.loading)
        guard !registry.isMirror, allowsExpiry(acceptsRefreshes: !isLoading) else { return true }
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
        guard allowsExpiry(acceptsRefreshes: writer.acceptsDirectoryRefreshes) else { return true }
        for keyspace in keyspaces(now: clock.monotonicMilliseconds()) {
            guard await keyspace.expireDirectories(through: writer) else { return false }
        }
        return true
    }
}
