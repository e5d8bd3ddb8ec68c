import DNSClient
import DNSConnections
import DNSServer
import DNSWire
import NIOCore

/// The event loop of the forwarding thread. It does the I/O that each query's `UpstreamRound` calls for.
///
/// Only that thread uses it.
final class ForwardingLoop {
    /// What the loop needs from its forwarder.
    struct Environment: Sendable {
        let connections: UpstreamConnections
        let outbox: DatagramOutbox
        let tap: ForwarderTap?
        let random: ForwarderRandom
        /// The forwarder's millisecond clock, for upstream health.
        let now: @Sendable () -> Int64
        let maxSockets: Int
    }

    /// A query that has started and not yet finished.
    private final class ActiveQuery {
        let flight: Flight
        let forwarder: Forwarder
        var round: UpstreamRound
        /// The messages that await a response, at most one for each attempt.
        var exchanges: [Exchange] = []
        /// When `round` must be advanced.
        var wakeAt = NIODeadline.distantFuture
        /// When the waiting clients get the stale response.
        var staleAt: NIODeadline
        /// The position in `queries`.
        var index: Int

        init(_ flight: Flight, _ forwarder: Forwarder, index: Int, now: NIODeadline) {
            self.flight = flight
            self.forwarder = forwarder
            self.index = index
            round = UpstreamRound(
                flight.order, limits: flight.limits, isTCPClient: flight.request.transport == .tcp,
                isStubZone: flight.key.zone != nil, now: now)
            staleAt = flight.staleTimeout.map { now + $0 } ?? .distantFuture
        }
    }

    /// One message that awaits its response. It retains its query until `close` removes it from `exchanges`.
    private final class Exchange {
        enum Channel {
            case socket(UpstreamSockets.Slot)
            case stream(serial: Int, UpstreamConnections.Handle)
        }

        let query: ActiveQuery
        let attempt: Int
        let server: UpstreamServer
        let message: UpstreamQuery
        let sentAt: NIODeadline
        var channel: Channel?
        var mismatches = 0
        /// Reports the response to the query taps.
        var tap: (@Sendable ([UInt8]) -> Void)?

        init(_ query: ActiveQuery, attempt: Int, message: UpstreamQuery, sentAt: NIODeadline) {
            self.query = query
            self.attempt = attempt
            self.message = message
            self.sentAt = sentAt
            server = query.round.servers[query.round.attempts[attempt].server]
        }

        var hasSocket: Bool { if case .socket = channel { true } else { false } }
    }

    /// The number of mismatched packets after which spoofing is assumed and the attempt switches to TCP.
    static let maxMismatches = 16

    private let environment: Environment
    private let thread: ForwardingThread
    private let sockets: UpstreamSockets
    private var queries: [ActiveQuery] = []
    /// The exchanges that use UDP, by socket slot.
    private var socketExchanges: [Exchange?]
    /// The exchanges that use a connection, by serial number.
    private var streamExchanges: [Int: Exchange] = [:]
    private var lastSerial = 0
    /// No timer is due before this time. Nearly all queries finish long before their timer, so scanning the few in
    /// flight when this time passes is cheaper than maintaining a heap.
    private var nextTimer = NIODeadline.distantFuture
    /// The next scan waits until this time. With thousands of queries to a dead server, a timer is always due.
    private var nextScan = NIODeadline.distantPast
    private static let scanPausePerQuery = TimeAmount.microseconds(10)

    init(_ environment: Environment, thread: ForwardingThread, poller: Poller) {
        self.environment = environment
        self.thread = thread
        sockets = UpstreamSockets(poller: poller, limit: max(1, environment.maxSockets))
        socketExchanges = Array(repeating: nil, count: max(1, environment.maxSockets))
    }

    /// Processes responses, messages and timers until the `stop` message arrives.
    func run() {
        var messages: [ForwardingThread.Message] = []
        var readable: [UpstreamSockets.Slot] = []
        while true {
            sockets.wait(until: thread.prepareToSleep() ? max(nextTimer, nextScan) : .distantPast, readable: &readable)
            thread.takeMessages(into: &messages)
            // There are two batches, so that the responses to clients do not wait for new upstream queries.
            environment.outbox.batch {
                for slot in readable { receive(from: slot) }
            }
            guard environment.outbox.batch({ process(messages) }) else { return }
            messages.removeAll(keepingCapacity: true)
            fireTimers()
        }
    }

    /// Returns false if the loop must stop.
    private func process(_ messages: [ForwardingThread.Message]) -> Bool {
        for message in messages {
            switch message {
            case .start(let flight, let forwarder): start(flight, for: forwarder)
            case .streamResult(let serial, let result): receive(result, serial: serial)
            case .stop: return false
            }
        }
        return true
    }

    // MARK: Queries

    private func start(_ flight: Flight, for forwarder: Forwarder) {
        let now = NIODeadline.now()
        if queries.count >= environment.maxSockets, !makeRoom(for: flight, now: now) {
            return forwarder.finish(flight, with: .failed(.servFail, .other), AttemptCounters(isDropped: true))
        }
        let query = ActiveQuery(flight, forwarder, index: queries.count, now: now)
        queries.append(query)
        advance(query, now: now)
    }

    /// Drops a query of the route from which `flight` has taken its slot. Returns false if there is none.
    private func makeRoom(for flight: Flight, now: NIODeadline) -> Bool {
        guard case .taken(let route) = flight.grant, let query = queries.last(where: { $0.flight.route === route })
        else { return false }
        query.round.counters.isDropped = true
        finish(query, with: .failed(.servFail, .other), now: now)
        return true
    }

    /// Carries out the steps of a query until it must wait or has finished.
    private func advance(_ query: ActiveQuery, now: NIODeadline) {
        while true {
            switch query.round.next(now: now) {
            case .send(let attempt): send(attempt, of: query, now: now)
            case .wait(let time):
                query.wakeAt = time
                nextTimer = min(nextTimer, time, query.staleAt)
                return
            case .finish(let result): return finish(query, with: result, now: now)
            }
        }
    }

    private func finish(_ query: ActiveQuery, with result: Resolution, now: NIODeadline) {
        while let exchange = query.exchanges.last {
            if query.round.attempts[exchange.attempt].status == .overdue { recordOverdue(exchange, now: now) }
            close(exchange, response: [])
        }
        queries.swapAt(query.index, queries.count - 1)
        queries[query.index].index = query.index
        queries.removeLast()
        query.forwarder.finish(query.flight, with: result, query.round.counters)
    }

    private func fireTimers() {
        let now = NIODeadline.now()
        guard now >= nextTimer, now >= nextScan else { return }
        nextScan = now + Self.scanPausePerQuery * queries.count
        nextTimer = .distantFuture
        // The loop iterates over a copy, and advancing a query never finishes another one.
        for query in queries {
            if now >= query.staleAt {
                query.staleAt = .distantFuture
                query.forwarder.serveStale(to: query.flight)
            }
            if now >= query.wakeAt {
                advance(query, now: now)
            } else {
                nextTimer = min(nextTimer, query.wakeAt, query.staleAt)
            }
        }
    }

    // MARK: Sending

    private func send(_ index: Int, of query: ActiveQuery, now: NIODeadline) {
        let attempt = query.round.attempts[index]
        let address = query.round.servers[attempt.server].address
        var edns = UpstreamQuery.EDNSContent.none
        if attempt.usesEDNS { edns = address.isEncrypted ? .padded : query.flight.key.zone == nil ? .plain : .stubLoop }
        let id = UInt16(truncatingIfNeeded: environment.random.next())
        let message = UpstreamQuery(query.flight.request, id: id, edns: edns)
        let exchange = Exchange(query, attempt: index, message: message, sentAt: now)
        query.exchanges.append(exchange)
        if query.flight.probe == nil { exchange.server.recordQuery() }
        exchange.tap = environment.tap?.recordQuery(
            message.bytes, address.socketAddress, attempt.usesStream ? .tcp : .udp)
        guard !attempt.usesStream, case .plain(let socketAddress) = address else { return sendOverStream(exchange) }
        if sockets.isExhausted { abandonOverdueExchange(for: query, now: now) }
        do {
            let slot = try sockets.send(message.bytes, to: socketAddress)
            exchange.channel = .socket(slot)
            socketExchanges[slot] = exchange
        } catch {
            complete(exchange, with: .noResponse(UpstreamFailure(error)), response: [], now: now)
        }
    }

    private func sendOverStream(_ exchange: Exchange) {
        lastSerial += 1
        // The connection times out just before the query does, because its error names the step that stalled.
        let deadline = exchange.query.round.deadline - .milliseconds(20)
        let handle = environment.connections.send(
            exchange.message.bytes, to: exchange.server.address, deadline: deadline
        ) { [thread, serial = lastSerial] result in
            thread.post(.streamResult(serial: serial, result))
        }
        exchange.channel = .stream(serial: lastSerial, handle)
        streamExchanges[lastSerial] = exchange
    }

    /// Frees a socket for `query` by closing an overdue attempt of its own, or of a query that has another socket.
    /// There are as many sockets as queries may be in flight, so one of the two exists.
    private func abandonOverdueExchange(for query: ActiveQuery, now: NIODeadline) {
        func overdue(of query: ActiveQuery) -> Exchange? {
            query.exchanges.first { $0.hasSocket && query.round.attempts[$0.attempt].status == .overdue }
        }
        let other = { self.queries.first { $0.exchanges.count > 1 && $0.exchanges.count(where: \.hasSocket) > 1 } }
        guard let exchange = overdue(of: query) ?? other().flatMap(overdue) else { return }
        recordOverdue(exchange, now: now)
        exchange.query.round.abandon(attempt: exchange.attempt)
        close(exchange, response: [])
    }

    // MARK: Receiving

    private func receive(from slot: UpstreamSockets.Slot) {
        // An earlier response in the same batch may have finished the query.
        guard let exchange = socketExchanges[slot] else { return }
        var reply: UpstreamReply?
        var packet: [UInt8] = []
        do {
            guard let received = try sockets.receive(from: slot) else { return }
            packet = received
            reply = validate(packet, of: exchange)
        } catch {
            reply = .noResponse(UpstreamFailure(error))
        }
        guard reply != nil || exchange.mismatches >= Self.maxMismatches else { return }
        let now = NIODeadline.now()
        complete(exchange, with: reply ?? .spoofed, response: reply == nil ? [] : packet, now: now)
        advance(exchange.query, now: now)
    }

    private func receive(_ result: Result<[UInt8], UpstreamError>, serial: Int) {
        guard let exchange = streamExchanges.removeValue(forKey: serial) else { return }
        exchange.channel = nil
        let now = NIODeadline.now()
        switch result {
        case .success(let packet):
            let reply = validate(packet, of: exchange) ?? .rejected(.servFail, .noReachableAuthority)
            complete(exchange, with: reply, response: packet, now: now)
        case .failure(let error): complete(exchange, with: .noResponse(UpstreamFailure(error)), response: [], now: now)
        }
        advance(exchange.query, now: now)
    }

    /// Returns nil, and counts the packet, if it is not a response to the exchange's message.
    private func validate(_ packet: [UInt8], of exchange: Exchange) -> UpstreamReply? {
        let flight = exchange.query.flight
        let reply = exchange.message.validate(
            packet, for: flight.request, ttlLimits: flight.ttlLimits, preservesAA: flight.key.zone != nil)
        if reply == nil {
            exchange.mismatches += 1
            exchange.query.round.counters.mismatches += 1
        }
        return reply
    }

    /// Ends an exchange and reports its outcome to the server's statistics and to the query's round.
    private func complete(_ exchange: Exchange, with reply: UpstreamReply, response: [UInt8], now: NIODeadline) {
        switch reply {
        case .spoofed: break
        case .noResponse(let failure): recordNoResponse(failure, of: exchange)
        default:
            let continuesOverTCP: Bool = if case .truncated = reply { exchange.hasSocket } else { false }
            exchange.server.recordResponse(
                sentAt: exchange.sentAt, receivedAt: now, failure: reply.failure, continuesOverTCP: continuesOverTCP,
                probe: exchange.query.flight.probe, now: environment.now())
        }
        close(exchange, response: response)
        exchange.query.round.handle(reply, attempt: exchange.attempt)
    }

    /// Records an overdue attempt that is closed without a response.
    private func recordOverdue(_ exchange: Exchange, now: NIODeadline) {
        let attempt = exchange.query.round.attempts[exchange.attempt]
        guard now >= attempt.timesOutAt else { return exchange.server.recordOvertaken(since: attempt.startedAt) }
        recordNoResponse(exchange.mismatches == 0 ? .timeout : .onlyMismatches, of: exchange)
    }

    private func recordNoResponse(_ failure: UpstreamFailure, of exchange: Exchange) {
        let (attempt, probe) = (exchange.query.round.attempts[exchange.attempt], exchange.query.flight.probe)
        if attempt.wasTruncated {
            exchange.server.recordFailureOverTCP(failure, probe: probe, now: environment.now())
        } else {
            exchange.server.recordNoResponse(failure, since: attempt.startedAt, probe: probe, now: environment.now())
        }
    }

    /// Releases an exchange's socket or cancels its request. `response` is empty if there was none.
    private func close(_ exchange: Exchange, response: [UInt8]) {
        switch exchange.channel {
        case .socket(let slot):
            socketExchanges[slot] = nil
            sockets.release(slot)
        case .stream(let serial, let handle):
            streamExchanges[serial] = nil
            handle.cancel()
        case nil: break
        }
        exchange.query.exchanges.removeAll { $0 === exchange }
        exchange.tap?(response)
    }
}

extension UpstreamFailure {
    fileprivate init(_ error: SystemCallError) { self.init(.network, "is unreachable (\(error))") }
}
