import Basics
import DNSWire
import GRPC
import NIOCore
import NIOPosix
import RegdnsTestKit
import RegistryStore
import Synchronization

@testable import EtcdStore

/// Simulates a member that checks the token of each renewal, as etcd does since 3.4.42, 3.5.28 and 3.6.9. It is a proxy
/// that does the check in front of a real, older member.
final class StrictMember: Sendable {
    let tokens = RenewalTokens()
    private let link: Task<Void, Never>
    private let listener: any Channel

    init(_ member: EtcdProcess) async throws {
        let configuration = EtcdStoreConfiguration(endpoints: [member.endpoint], prefix: [])
        let counters = StoreCounters()
        let upstream = ProxyLink(configuration, counters: counters) { nil }
        link = Task { await upstream.run() }
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        let write = ProxiedWrite(
            keys: ClusterKeyMapping(configuration),
            registry: Registry(layout: layout, node: "relay", origin: 1, isMirror: true))
        let proxy = ClusterProxy(link: upstream, write: write, counters: counters) { _ in }
        let server = GRPCServer(
            routes: tokens.guarding(proxy.routes), configuration: GRPCServerConfiguration(),
            memoryBudget: MemoryBudget(limit: 64 << 20))
        listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try server.configure(channel) { $0.close(promise: nil) } }
            }
            .bind(host: "127.0.0.1", port: 0).get()
    }

    deinit {
        link.cancel()
        listener.close(promise: nil)
    }

    var endpoint: EtcdStoreConfiguration.Endpoint {
        .init(host: "127.0.0.1", port: listener.localAddress?.port ?? 0)
    }
}

/// Tracks and validates the tokens of renewals.
final class RenewalTokens: Sendable {
    private struct State {
        var seen: Set<String> = []
        var expired: Set<String> = []
        var takesNone = false
        var refusals = 0
        var authentications = 0
    }

    private let state = Mutex(State())

    /// The number of renewals rejected so far.
    var refusals: Int { state.withLock { $0.refusals } }
    /// The number of tokens requested so far.
    var authentications: Int { state.withLock { $0.authentications } }

    /// Expires every token seen so far.
    func end() { state.withLock { $0.expired = $0.seen } }

    /// Sets whether to reject all tokens, including new ones.
    func takeNone(_ takesNone: Bool) { state.withLock { $0.takesNone = takesNone } }

    fileprivate func takes(_ token: String) -> Bool {
        state.withLock { state in
            state.seen.insert(token)
            let isTaken = !state.takesNone && !state.expired.contains(token)
            if !isTaken { state.refusals += 1 }
            return isTaken
        }
    }

    fileprivate func guarding(_ relayed: GRPCRoutes) -> GRPCRoutes {
        var routes = relayed
        if case .streaming(let open)? = relayed.methods["/etcdserverpb.Lease/LeaseKeepAlive"] {
            routes.add(
                service: "etcdserverpb.Lease", "LeaseKeepAlive",
                .streaming { stream, call throws(GRPCStatus) in
                    let token = call.metadata("token") ?? ""
                    return GuardedRenewals(stream, try open(stream, call)) { self.takes(token) }
                })
        }
        if case .unary(let answer)? = relayed.methods["/etcdserverpb.Auth/Authenticate"] {
            routes.add(
                service: "etcdserverpb.Auth", "Authenticate",
                .unary { request, call async throws(GRPCStatus) in
                    self.state.withLock { $0.authentications += 1 }
                    return try await answer(request, call)
                })
        }
        return routes
    }
}

/// A keep-alive stream that fails once its token is rejected.
private final class GuardedRenewals: GRPCStreamHandler {
    private let stream: any GRPCServerStream
    private let relay: any GRPCStreamHandler
    private let isTaken: () -> Bool

    init(_ stream: any GRPCServerStream, _ relay: any GRPCStreamHandler, isTaken: @escaping () -> Bool) {
        self.stream = stream
        self.relay = relay
        self.isTaken = isTaken
    }

    func received(_ message: ByteBuffer) {
        guard isTaken() else {
            return stream.finish(GRPCStatus(.unauthenticated, "etcdserver: invalid auth token"))
        }
        relay.received(message)
    }

    func endOfRequests() { relay.endOfRequests() }
    func becameWritable() { relay.becameWritable() }
    func closed() { relay.closed() }
}
