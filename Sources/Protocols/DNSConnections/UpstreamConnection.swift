import DNSClient
import NIOCore
import NIOPosix
import TLS

/// The protocol that carries queries on an established connection. It reports each result to the connection.
protocol QueryTransport: AnyObject {
    /// The maximum number of queries in flight.
    var capacity: Int { get }
    func send(_ query: PendingQuery)
    /// Stops waiting for the response to a query that has timed out.
    func abandon(_ query: PendingQuery)
}

/// One connection to a server: its setup, its queries in flight, and its idle timeout.
final class UpstreamConnection {
    private enum Phase {
        case resolving, connecting, handshaking, usable
        /// The connection takes no more queries, and closes after the last response.
        case draining
        case closed
    }

    /// Longer than the system resolver takes to give up. A server therefore has one lookup of its name at a time, even
    /// if the lookup comes back to this pool as a query.
    private static let resolutionTimeout = TimeAmount.seconds(120)

    private let server: ServerPool
    private let loop: any EventLoop
    private var phase = Phase.connecting
    /// The sockets that are being connected. A host name can have several addresses.
    private var candidates: [any Channel] = []
    private var channel: (any Channel)?
    private var transport: (any QueryTransport)?
    private var inFlight: [Int: PendingQuery] = [:]
    /// The connect timeout, and then the idle timeout.
    private var timer: Scheduled<Void>?
    private var lastUsed = NIODeadline.distantPast
    /// When the handshake completed or the last response arrived.
    private(set) var lastReceived = NIODeadline.distantPast
    /// When a query was last sent while none was in flight.
    private var busySince = NIODeadline.distantPast
    /// The number of responses so far.
    private var receivedCount = 0
    private var sentCount: Int = 0
    /// The greatest `sequence` of a query that has had a response.
    private var lastAnswered: Int = 0
    /// The `sequence` of the query that was sent at `busySince`.
    private var firstWhileBusy: Int = 0
    /// True from the end of the setup until the waiting queries have been dispatched.
    private var hasJustOpened = false

    init(server: ServerPool) {
        self.server = server
        loop = server.state.loop
    }

    var isEstablished: Bool { transport != nil }
    var isUsable: Bool { phase == .usable }
    var hasRoom: Bool { isUsable && inFlight.count < transport?.capacity ?? 0 }
    var hasResponded: Bool { receivedCount > 0 }
    var isWorking: Bool { isUsable && hasResponded }
    var inFlightCount: Int { inFlight.count }

    /// The queries that the server may not have started on, because it has answered no later one. Oldest first.
    var backlog: [PendingQuery] {
        inFlight.values.filter { $0.sequence > lastAnswered }.sorted { $0.sequence < $1.sequence }
    }

    func carriesOriginal(of copy: PendingQuery) -> Bool { inFlight[~copy.number] != nil }

    /// Since when the connection has owed a response and received none, or nil if no query is in flight.
    var silentSince: NIODeadline? { inFlight.isEmpty ? nil : max(busySince, lastReceived) }

    /// The error for a timeout in the current step of the setup, or nil after the setup.
    var setupTimeoutError: UpstreamError? {
        switch phase {
        case .resolving: .unresolvedHost
        case .connecting: UpstreamError(.timeout, "did not accept the connection in time")
        case .handshaking: UpstreamError(.timeout, "did not complete the TLS handshake in time; does it use TLS?")
        case .usable, .draining, .closed: nil
        }
    }

    // MARK: Setup

    func connect() {
        let connection = NIOLoopBound(self, eventLoop: loop)
        let bootstrap = ClientBootstrap(group: loop)
            .connectTimeout(Self.resolutionTimeout)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try connection.value.willConnect(channel) }
            }
        let connected: EventLoopFuture<any Channel>
        switch server.upstream {
        case .plain(let address), .tls(let address, _): connected = bootstrap.connect(to: address)
        case .https(let url):
            if url.address == nil { phase = .resolving }
            connected = url.address.map(bootstrap.connect(to:)) ?? bootstrap.connect(host: url.host, port: url.port)
        }
        connected.assumeIsolated().whenComplete { result in
            do {
                try self.didConnect(result.get())
            } catch {
                self.close(UpstreamError(error))
            }
        }
    }

    private func willConnect(_ channel: any Channel) throws {
        guard phase != .closed else { throw UpstreamError.cancelled }
        phase = .connecting
        candidates.append(channel)
        guard timer == nil else { return }
        timer = loop.assumeIsolated().scheduleTask(in: server.state.limits.connectTimeout) {
            self.close(self.setupTimeoutError ?? .timeout)
        }
    }

    private func didConnect(_ channel: any Channel) throws {
        guard phase != .closed else { return channel.close(promise: nil) }
        candidates = []
        self.channel = channel
        phase = .handshaking
        let trust = server.state.trust
        switch server.upstream {
        case .plain: break
        case .tls(let address, let name):
            try trust.client(for: .dns).secure(channel, host: name ?? address.ipAddress ?? "")
        case .https(let url): try trust.client(for: .http).secure(channel, host: url.serverName ?? url.host)
        }
        let observer = ConnectionObserver(self)
        try channel.pipeline.syncOperations.addHandler(observer)
        channel.closeFuture.assumeIsolated().whenComplete { _ in self.close(.closed) }
        if !server.upstream.isEncrypted { try start(applicationProtocol: nil, before: observer) }
    }

    /// Adds the handlers of the negotiated protocol to the pipeline, and starts accepting queries.
    func start(applicationProtocol: String?, before observer: ConnectionObserver) throws {
        guard phase == .handshaking, let channel else { return }
        let position = ChannelPipeline.SynchronousOperations.Position.before(observer)
        let transport: any QueryTransport =
            switch server.upstream {
            case .plain, .tls:
                try PipelinedTransport(
                    self, channel: channel, isEncrypted: server.upstream.isEncrypted, position: position)
            case .https(let url) where applicationProtocol == "h2":
                try HTTP2Transport(self, endpoint: url, channel: channel, position: position)
            case .https(let url): try HTTP1Transport(self, endpoint: url, channel: channel, position: position)
            }
        guard phase == .handshaking else { return }
        self.transport = transport
        phase = .usable
        timer?.cancel()
        (lastUsed, lastReceived) = (loop.now, loop.now)
        closeIfIdle()
        server.connectionEstablished(capacity: transport.capacity)
        hasJustOpened = true
        loop.assumeIsolated().execute { self.hasJustOpened = false }
    }

    // MARK: Queries

    func send(_ query: PendingQuery) {
        sentCount += 1
        query.sequence = sentCount
        query.sendTime = loop.now
        if inFlight.isEmpty {
            busySince = query.sendTime
            firstWhileBusy = sentCount
        }
        inFlight[query.number] = query
        query.connection = self
        query.receivedCountAtSend = receivedCount
        transport?.send(query)
    }

    func flush() { channel?.flush() }

    /// Completes a query with what the server sent for it.
    func complete(_ query: PendingQuery, with result: Result<[UInt8], UpstreamError>) {
        guard query.connection === self else { return }
        if !hasResponded { server.connectionResponded() }
        receivedCount += 1
        lastReceived = loop.now
        if query.sequence == firstWhileBusy { server.receivedWithoutQueue(query, latency: lastReceived - busySince) }
        if query.sequence < lastAnswered { server.detector.recordReordering() }
        lastAnswered = max(lastAnswered, query.sequence)
        remove(query)
        query.finish(result)
    }

    /// Stops waiting for a query. The server still has it in its queue, so further ones would wait behind it.
    func abandon(_ query: PendingQuery) {
        drain()
        remove(query)
        transport?.abandon(query)
    }

    /// Sends a query again that the server has declined to process.
    func retry(_ query: PendingQuery, after error: UpstreamError) {
        guard query.connection === self else { return }
        remove(query)
        server.retry(query, after: error)
    }

    func timeOut(_ query: PendingQuery) {
        // A NAT or a firewall may have dropped a connection that has been silent for a whole query.
        if receivedCount == query.receivedCountAtSend { drain() }
        remove(query)
        query.finish(.failure(.timeout))
        transport?.abandon(query)
    }

    private func remove(_ query: PendingQuery) {
        inFlight[query.number] = nil
        query.connection = nil
        lastUsed = loop.now
        if phase == .draining, inFlight.isEmpty { close(.cancelled) } else { server.dispatchSoon() }
    }

    // MARK: Closing

    /// Takes no more queries, and closes when those in flight have completed.
    ///
    /// - Parameter reason: The error to close with if no query is in flight.
    func drain(reason: UpstreamError = .cancelled) {
        switch phase {
        // These have not used the CA bundle yet.
        case .resolving, .connecting, .closed: return
        case .handshaking: close(.cancelled)
        case .usable, .draining:
            phase = .draining
            if inFlight.isEmpty { close(reason) } else { server.dispatchSoon() }
        }
    }

    /// Closes the connection. Queries in flight are sent again, because a server may close a connection at any time
    /// (RFC 7766 §6.2.4). If it has never responded on this one and no other works, only a plain close is retried, and
    /// only once.
    func close(_ error: UpstreamError) {
        guard phase != .closed else { return }
        // If the server closes each connection before a query can be sent, reconnecting would be a busy loop.
        let isSetupFailure = !isEstablished || hasJustOpened && inFlight.isEmpty
        let setupError = isSetupFailure && error.kind != .cancelled ? error : nil
        phase = .closed
        timer?.cancel()
        let lost = inFlight.values.sorted { $0.number > $1.number }
        let channels = candidates + [channel].compactMap { $0 }
        (timer, inFlight, candidates, channel, transport) = (nil, [:], [], nil, nil)
        // The only response came after these were sent, so this was not an idle connection that expired.
        if receivedCount == 1, error.kind == .closed, lost.contains(where: { $0.receivedCountAtSend == 0 }) {
            server.disablePipelining()
        }
        let hasFallback: Bool = !hasResponded && !lost.isEmpty && server.fallBackToWorkingConnections()
        for query in lost {
            query.connection = nil
            let isRetried = hasResponded || hasFallback || error.kind == .closed && query.retryCount == 0
            if isRetried { server.retry(query, after: error) } else { query.finish(.failure(error)) }
        }
        server.connectionClosed(self, setupError: setupError)
        for channel in channels { channel.close(promise: nil) }
    }

    private func closeIfIdle() {
        let limits = server.state.limits
        let timeout = server.upstream.isEncrypted ? limits.encryptedIdleTimeout : limits.idleTimeout
        let deadline = (inFlight.isEmpty ? lastUsed : loop.now) + timeout
        guard deadline > loop.now else { return close(.cancelled) }
        timer = loop.assumeIsolated().scheduleTask(deadline: deadline) { self.closeIfIdle() }
    }
}
