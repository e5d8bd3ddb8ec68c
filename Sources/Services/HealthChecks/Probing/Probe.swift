import Basics
import NIOCore
import NIOPosix
import RegistryStore

/// One run of a check: its timeout, the verification of its target, and its connection. Confined to the environment's
/// event loop. It uses callbacks rather than a task, because a node runs thousands of probes a second.
final class Probe {
    /// Adds a protocol's handlers to a channel before it connects.
    typealias ChannelSetup = (any Channel) throws -> Void

    /// The most addresses of one name that a probe tries.
    private static let maxAddresses = 4

    let target: ProbeTarget
    let environment: ProbeEnvironment
    /// What the probe does. It starts the output, and HTTP and gRPC probes replace it.
    lazy var summary: String = "TCP connect \(HostPort.text(target.host.text, target.port))"
    /// Whether the output of a pass will be read. Formatting it is a noticeable part of a TCP probe's CPU time.
    var describesPass: Bool = true

    /// Whether the output may include the response body from the address that the probe is connected to.
    private(set) var revealsBody = false

    private let namespace: Namespace
    private let deadline: NIODeadline
    /// Nil once the probe has finished or was cancelled.
    private var completion: ((ProbeOutcome) -> Void)?
    private var timer: Scheduled<Void>?
    /// Returns the outcome when `timer` fires, if it is not a timeout.
    private var outcomeAtDeadline: (() -> ProbeOutcome)?
    private var channel: (any Channel)?
    private var isConnected = false
    /// The name that is being resolved.
    private var pendingName: String?

    init(
        _ target: ProbeTarget, in namespace: Namespace, environment: ProbeEnvironment,
        completion: @escaping (ProbeOutcome) -> Void
    ) {
        self.target = target
        self.namespace = namespace
        self.environment = environment
        self.completion = completion
        deadline = environment.loop.now + TimeAmount(target.timeout)
    }

    /// Starts the probe. The completion handler may be called before this returns.
    func start() {
        // `TCPConnector` enforces the deadline of its connections.
        if target.check.kind != .tcp || mayResolveName { setTimer(deadline) }
        switch target.check.kind {
        case .tcp: resolve(then: connectTCP)
        case .http, .https: HTTPExchange(self).start()
        case .grpc: GRPCExchange(self).start()
        case .ttl: finish(ProbeOutcome(.skipped, "a TTL check is not probed"))
        }
    }

    /// Stops the probe and closes its connection, without calling the completion handler.
    func cancel() {
        completion = nil
        outcomeAtDeadline = nil
        timer?.cancel()
        timer = nil
        if let pendingName { environment.resolver.cancel(pendingName, in: namespace, for: ObjectIdentifier(self)) }
        pendingName = nil
        environment.tcp.cancel(for: ObjectIdentifier(self))
        disconnect()
    }

    /// Ends the probe. Only the first call has an effect.
    func finish(_ outcome: ProbeOutcome) {
        guard let completion else { return }
        var described: ProbeOutcome = outcome
        if isConnected, outcome.cause == .silence { described.progress = .connected }
        cancel()
        guard describesPass || outcome.kind != .passing else { return completion(outcome) }
        described.output = "\(outcome.kind == .blocked ? "Not probed" : summary): \(outcome.output)"
        completion(described)
    }

    /// Ends the probe with `outcome` after `delay` or at its deadline, unless it has finished by then.
    func finish(within delay: TimeAmount, with outcome: @escaping () -> ProbeOutcome) {
        guard completion != nil else { return }
        outcomeAtDeadline = outcome
        setTimer(min(deadline, environment.loop.now + delay))
    }

    /// Returns whether `channel` is the probe's established connection. Events of any other channel are stale.
    func isUsing(_ channel: any Channel) -> Bool { isConnected && self.channel === channel }

    // MARK: Connecting

    /// Closes any previous connection, resolves and verifies the target's host, and connects to a verified address.
    /// Finishes the probe if that fails.
    func connect(port: Int, setup: @escaping ChannelSetup, then connected: @escaping (any Channel) -> Void) {
        disconnect()
        resolve { self.connect(to: $0, port: port, setup: setup, then: connected) }
    }

    private var mayResolveName: Bool { target.host.isName || target.instanceHost.isName }

    /// Passes on the allowed addresses of the target's host, or finishes the probe if the policy allows none.
    private func resolve(then use: @escaping (ArraySlice<ServiceHost>) -> Void) {
        let (host, policy) = (target.host, environment.policy)
        if let outcome = policy.blockedOutcome(of: target) { return finish(outcome) }
        guard mayResolveName else { return use([host]) }
        lookUp(host) { [self] addresses in
            let refusals = addresses.map { policy.refusal(of: $0, for: target) }
            guard target.instanceHost.isName, refusals.contains(.foreign), !refusals.contains(nil) else {
                return select(from: addresses, refusals: refusals, then: use)
            }
            lookUp(target.instanceHost) { [self] ownAddresses in
                var resolved = target
                resolved.otherOwnHosts += ownAddresses
                select(from: addresses, refusals: addresses.map { policy.refusal(of: $0, for: resolved) }, then: use)
            }
        }
    }

    /// Passes on the addresses of a host, or finishes the probe if it cannot be resolved.
    private func lookUp(_ host: ServiceHost, then use: @escaping ([ServiceHost]) -> Void) {
        guard completion != nil else { return }
        guard case .name(let name) = host else { return use([host]) }
        pendingName = name
        environment.resolver.resolve(name, in: namespace, for: ObjectIdentifier(self)) { [self] result in
            pendingName = nil
            switch result {
            case .failed(let outcome): finish(outcome)
            case .addresses(let addresses): use(addresses)
            }
        }
    }

    private func select(
        from addresses: [ServiceHost], refusals: [TargetPolicy.Refusal?], then use: (ArraySlice<ServiceHost>) -> Void
    ) {
        let allowed = zip(addresses, refusals).filter { $1 == nil }.map(\.0)
        guard allowed.isEmpty, let address = addresses.first, case let refusal?? = refusals.first else {
            return use(allowed.prefix(Self.maxAddresses))
        }
        // A native check of a name may move between nodes, so even a local client must give the address.
        let explanation =
            refusal == .loopback
            ? "is a loopback address; register the check with that address, and connect through loopback"
            : refusal.explanation
        let subject = target.host.isName ? "\(target.host.text) resolves to \(address.text), which" : address.text
        finish(ProbeOutcome(.blocked, "\(subject) \(explanation)"))
    }

    /// Tries the addresses in order, and passes if one of them accepts a connection.
    private func connectTCP(to addresses: ArraySlice<ServiceHost>) {
        guard completion != nil else { return }
        guard let address = addresses.first?.socketAddress(port: target.port) else { return finish(.noAddress) }
        let end = environment.loop.now + timeShare(among: addresses.count)
        environment.tcp.connect(to: address, deadline: end, for: ObjectIdentifier(self)) { [self] error in
            guard let error else { return finish(ProbeOutcome(.passing, "Success")) }
            guard addresses.count > 1 else { return finish(ProbeOutcome(error)) }
            connectTCP(to: addresses.dropFirst())
        }
    }

    /// Opens a channel to the first address that accepts a connection.
    private func connect(
        to addresses: ArraySlice<ServiceHost>, port: Int, setup: @escaping ChannelSetup,
        then connected: @escaping (any Channel) -> Void
    ) {
        guard completion != nil else { return }
        guard let address = addresses.first?.socketAddress(port: port) else { return finish(.noAddress) }
        let loop = environment.loop
        let initialize = NIOLoopBound<ChannelSetup>(
            { channel in
                guard self.completion != nil else { throw ChannelError.alreadyClosed }
                self.channel = channel
                try setup(channel)
            }, eventLoop: loop)
        let bootstrap = ClientBootstrap(group: loop)
            .connectTimeout(timeShare(among: addresses.count))
            .channelInitializer { channel in channel.eventLoop.makeCompletedFuture { try initialize.value(channel) } }
        environment.network.connect(bootstrap, address).assumeIsolated().whenComplete { [self] result in
            switch result {
            case .success(let channel):
                guard completion != nil else { return channel.close(promise: nil) }
                isConnected = true
                revealsBody = addresses.first.map { environment.policy.revealsBody(from: $0, for: target) } ?? false
                connected(channel)
            case .failure(let error):
                channel = nil
                guard addresses.count > 1 else { return finish(ProbeOutcome(error)) }
                connect(to: addresses.dropFirst(), port: port, setup: setup, then: connected)
            }
        }
    }

    private func disconnect() {
        let channel = channel
        (self.channel, isConnected) = (nil, false)
        channel?.close(promise: nil)
    }

    // MARK: Timeout

    /// Returns the connection timeout for one address: an equal share of the remaining time.
    private func timeShare(among addressCount: Int) -> TimeAmount {
        .nanoseconds((deadline - environment.loop.now).nanoseconds / Int64(addressCount))
    }

    private func setTimer(_ time: NIODeadline) {
        timer?.cancel()
        timer = environment.loop.assumeIsolated().scheduleTask(deadline: time) { [self] in
            finish(outcomeAtDeadline?() ?? timeoutOutcome)
        }
    }

    private var timeoutOutcome: ProbeOutcome {
        if let pendingName { return ProbeOutcome(.timeout, "cannot resolve \(pendingName): the lookup timed out") }
        let reason = isConnected ? "no response within \(DurationText.format(target.timeout))" : "connection timed out"
        return ProbeOutcome(.timeout, reason)
    }
}
