import GRPC
import Metrics
import RegistryStore
import Synchronization

/// The connection to the cluster that proxied calls share. It is separate from the follower's, so that client traffic
/// cannot affect the mirror.
///
/// It prefers the member that the follower is in sync with, and otherwise uses any member that accepts connections. It
/// moves when the follower moves, because clients would hang on a member that has lost its quorum.
final class ProxyLink: Sendable {
    private enum Phase {
        /// A connection attempt is in progress, and these callers are waiting for it.
        case connecting([Promise<Result<GRPCClient, GRPCStatus>>])
        case connected(GRPCClient, epoch: Int)
        /// The last attempt failed. Callers fail immediately while the link retries.
        case unreachable(GRPCStatus)
    }

    private struct State {
        var phase = Phase.unreachable(GRPCStatus(.unavailable, "etcdserver: the etcd cluster is not connected yet"))
        /// Numbers the connection attempts, so that the close of an old connection does not drop the current one.
        var epoch = 0
    }

    private typealias Endpoint = EtcdStoreConfiguration.Endpoint

    private let endpoints: [Endpoint]
    private let configuration: EtcdStoreConfiguration
    private let preferred: @Sendable () -> String?
    private let counters: StoreCounters
    private let state = Mutex(State())
    /// Wakes `run`, both periodically and when the connection may be lost.
    private let wakeUps: AsyncStream<Void>
    private let wakeUp: AsyncStream<Void>.Continuation

    /// The timeout for one attempt across all members.
    private static let connectTimeLimit: Duration = .seconds(3)
    private static let pause: Duration = .milliseconds(250)
    /// The number of checks, one per `pause`, for which the follower must use another member before in-flight calls are
    /// abandoned.
    private static let checksBeforeMove = 4
    /// The flow-control window in bytes. It limits what is buffered here for a slow client.
    private static let streamWindow = 131_072

    /// - Parameter preferred: Returns the description of the endpoint that the follower is in sync with, or nil.
    init(
        _ configuration: EtcdStoreConfiguration, counters: StoreCounters, preferred: @escaping @Sendable () -> String?
    ) {
        endpoints = configuration.endpoints.shuffled()
        var own = configuration
        own.client.streamWindow = Self.streamWindow
        self.configuration = own
        self.counters = counters
        self.preferred = preferred
        (wakeUps, wakeUp) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    // MARK: Using the connection

    /// Returns the connection. Waits only for an attempt whose outcome is not known yet, and for at most 3 seconds.
    ///
    /// - Throws: `Unavailable`.
    func client() async throws(GRPCStatus) -> GRPCClient {
        let promise = Promise<Result<GRPCClient, GRPCStatus>>()
        let known: Result<GRPCClient, GRPCStatus>? = state.withLock { state in
            switch state.phase {
            case .connected(let client, _): return .success(client)
            case .unreachable(let status): return .failure(status)
            case .connecting(let waiting):
                state.phase = .connecting(waiting + [promise])
                return nil
            }
        }
        if let known { return try known.get() }
        return try await promise.wait().get()
    }

    /// Drops a connection that no longer accepts new calls, as happens when the server is shutting down.
    func suspect(_ client: GRPCClient) async {
        if await !client.isUsable() { lose { current, _ in current === client } }
    }

    /// Drops the current connection if it matches. Its in-flight calls are left to finish.
    private func lose(where isMeant: (GRPCClient, Int) -> Bool) {
        let isLost = state.withLock { state in
            guard case .connected(let client, let epoch) = state.phase, isMeant(client, epoch) else { return false }
            state.phase = .connecting([])
            return true
        }
        if isLost { wakeUp.yield() }
    }

    // MARK: Lifecycle

    /// Maintains the connection until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.wakePeriodically() }
            state.withLock { $0.phase = .connecting([]) }
            var checkCount = 0
            var endpoint: String?
            for await _ in wakeUps {
                if let client = currentClient { await suspect(client) }
                if currentClient == nil {
                    endpoint = await connect()
                    checkCount = 0
                } else if let better = preferred(), better != endpoint {
                    checkCount += 1
                    if checkCount >= Self.checksBeforeMove { await leave() }
                } else {
                    checkCount = 0
                }
            }
            await leave()
            settle(.failure(GRPCStatus(.unavailable, "etcdserver: server stopped")))
            group.cancelAll()
        }
    }

    private func wakePeriodically() async {
        repeat { wakeUp.yield() } while (try? await Task.sleep(for: Self.pause)) != nil
        wakeUp.finish()
    }

    private var currentClient: GRPCClient? {
        state.withLock { state in
            guard case .connected(let client, _) = state.phase else { return nil }
            return client
        }
    }

    /// Closes the connection. In-flight calls fail with `Unavailable`, which makes their clients retry.
    private func leave() async {
        guard let client = currentClient else { return }
        lose { current, _ in current === client }
        await client.close()
    }

    /// Tries the members in order, and returns the one that accepted the connection.
    private func connect() async -> String? {
        let end = ContinuousClock.now + Self.connectTimeLimit
        let preferred = preferred()
        let order = endpoints.filter { $0.description == preferred } + endpoints.filter { $0.description != preferred }
        var problem = "timed out connecting to every endpoint"
        for endpoint in order {
            let left = end - ContinuousClock.now
            guard left > .zero, !Task.isCancelled else { break }
            do throws(GRPCStatus) {
                let client = try await connect(to: endpoint, within: left)
                counters.proxyConnects.count()
                settle(.success(client))
                return endpoint.description
            } catch {
                problem = error.message
            }
        }
        settle(.failure(GRPCStatus(.unavailable, "etcdserver: the etcd cluster cannot be reached: \(problem)")))
        return nil
    }

    private func connect(to endpoint: Endpoint, within time: Duration) async throws(GRPCStatus) -> GRPCClient {
        let epoch = state.withLock { state in
            state.epoch += 1
            return state.epoch
        }
        var client = configuration.client(for: endpoint)
        client.connectTimeout = min(client.connectTimeout, time)
        client.onClose = { [weak self] _ in self?.lose { _, current in current == epoch } }
        return try await GRPCClient.connect(host: endpoint.host, port: endpoint.port, configuration: client)
    }

    /// Records the result of a connection attempt and resumes the callers that wait for it.
    private func settle(_ result: Result<GRPCClient, GRPCStatus>) {
        let waiting = state.withLock { state in
            var waiting: [Promise<Result<GRPCClient, GRPCStatus>>] = []
            if case .connecting(let promises) = state.phase { waiting = promises }
            switch result {
            case .success(let client): state.phase = .connected(client, epoch: state.epoch)
            case .failure(let status): state.phase = .unreachable(status)
            }
            return waiting
        }
        for promise in waiting { promise.fulfil(result) }
    }
}
