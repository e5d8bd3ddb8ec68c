import Basics
import CDatagram
import Glibc
import Logging
import RegistryStore
import Synchronization

/// A thread that receives batches of queries on one socket and sends batches of responses.
///
/// The thread survives all socket errors. It retries after a transient error and otherwise binds a new socket. While it
/// has none, the kernel sends its share of the queries to the other threads.
/// SAFETY: `run` is the only user of the engine and of the socket's batch. The object outlives its thread, which holds
/// a strong reference until it exits.
@safe
final class UDPWorker: @unchecked Sendable {
    /// Binds a socket to the worker's address.
    typealias Binding = @Sendable () throws(SystemCallError) -> any DatagramTransport

    /// The delay in microseconds before a failed system call is retried. Queries queue up in the socket meanwhile.
    private static let pauseBeforeRetry: UInt32 = 10_000
    /// The number of consecutive failures after which the socket is replaced.
    private static let maxFailures = 20
    /// The delay in microseconds before a new socket is bound.
    private static let pauseBeforeBinding: UInt32 = 500_000
    /// The minimum interval between error log lines.
    private static let millisecondsBetweenLines: Int64 = 10_000

    /// The listening address, as shown to operators.
    let address: String
    private let bind: Binding
    /// The socket bound in `init`, until the thread takes it.
    private let first: Mutex<(any DatagramTransport)?>
    private let engine: EngineBox
    private let deferred: DeferredAnswers
    private let totals: EngineTotals
    private let clock: RegistryClock
    private let logger: Logger
    private let stopping = Atomic<Bool>(false)
    private let started = Atomic<Bool>(false)
    private let finished = Atomic<Bool>(false)
    /// The number of loop iterations. An idle thread completes five per second.
    private let rounds = Atomic<UInt64>(0)
    private let failures = Atomic<UInt64>(0)
    private let segmented = Atomic<UInt64>(0)
    private let segmentFallbacks = Atomic<UInt64>(0)
    /// The error that cost the thread its socket, or nil while it has one.
    private let loss: Mutex<SystemCallError?> = Mutex(nil)
    /// When an error was last logged. Used only by the worker thread.
    private var lastLoggedAt: Int64?
    private var threadPriority = ThreadPriority()

    /// Binds the first socket immediately, so that an unavailable address fails at startup.
    init(
        address: String, bind: @escaping Binding, engine: EngineBox, deferred: DeferredAnswers, totals: EngineTotals,
        clock: RegistryClock, logger: Logger
    ) throws(SystemCallError) {
        self.address = address
        self.bind = bind
        first = Mutex(try bind())
        self.engine = engine
        self.deferred = deferred
        self.totals = totals
        self.clock = clock
        self.logger = logger
    }

    /// A counter that increases while the thread runs. Nil before it starts and after it exits.
    var livenessCount: UInt64? {
        guard started.load(ordering: .relaxed), !finished.load(ordering: .relaxed) else { return nil }
        return rounds.load(ordering: .relaxed)
    }

    /// The reason the thread has no working socket, or nil if it has one.
    var lostSocket: SystemCallError? { loss.withLock { $0 } }

    /// The number of failed system calls.
    var failureCount: UInt64 { failures.load(ordering: .relaxed) }

    /// The number of responses sent as segments of one message. `segmentFallbackCount` counts such messages that the
    /// kernel rejected.
    var segmentedCount: UInt64 { segmented.load(ordering: .relaxed) }
    var segmentFallbackCount: UInt64 { segmentFallbacks.load(ordering: .relaxed) }

    /// Signals the thread to exit after its current wait, which takes at most 200 ms.
    func stop() { stopping.store(true, ordering: .releasing) }

    /// Waits until the thread has answered its last batch and exited.
    func ended() async {
        while started.load(ordering: .acquiring), !finished.load(ordering: .acquiring) {
            guard (try? await Task.sleep(for: .milliseconds(5))) != nil else { return }
        }
    }

    /// Starts the thread.
    func start() throws(SystemCallError) {
        var thread = pthread_t()
        let context = unsafe Unmanaged.passRetained(self).toOpaque()
        // SAFETY: the retain above is taken over by the thread's entry point.
        let result = unsafe pthread_create(&thread, nil, udpWorkerMain, context)
        guard result == 0 else {
            unsafe Unmanaged<UDPWorker>.fromOpaque(context).release()
            throw SystemCallError(call: "pthread_create", code: result)
        }
        started.store(true, ordering: .relaxed)
        pthread_detach(thread)
    }

    fileprivate func run() {
        var failure = first.withLock { first in
            defer { first = nil }
            return first
        }.flatMap { $0.serve(self) }
        while let error = failure, !stopping.load(ordering: .acquiring) { failure = rebindAndServe(after: error) }
        finished.store(true, ordering: .releasing)
    }

    /// Serves until the thread is stopped (returning nil) or the socket becomes unusable (returning the error).
    func answer(from socket: some DatagramTransport) -> SystemCallError? {
        // Whether a `receive` on this socket has succeeded.
        var isProven = false
        var failuresInRow = 0
        while !stopping.load(ordering: .acquiring) {
            recordLiveness()
            do throws(SystemCallError) {
                let count = try socket.receive()
                if count > 0 { serve(count, socket) }
                if !isProven {
                    isProven = true
                    loss.withLock { $0 = nil }
                }
                failuresInRow = 0
            } catch {
                failures.add(1, ordering: .relaxed)
                failuresInRow += 1
                // Don't retry for long, because queries that the kernel routes to a failing socket go unanswered.
                if error.isPermanent || !isProven || failuresInRow >= Self.maxFailures { return error }
                logError("DNS socket error; retrying", error)
                usleep(Self.pauseBeforeRetry)
            }
        }
        return nil
    }

    /// Binds a new socket and serves from it. The delay prevents a busy loop if it fails immediately. The old socket
    /// closes once no deferred response refers to it.
    private func rebindAndServe(after error: SystemCallError) -> SystemCallError? {
        loss.withLock { $0 = error }
        logError("DNS socket failed; binding a new one", error)
        recordLiveness()
        usleep(Self.pauseBeforeBinding)
        do throws(SystemCallError) {
            return try bind().serve(self)
        } catch {
            failures.add(1, ordering: .relaxed)
            return error
        }
    }

    private func recordLiveness() { rounds.store(rounds.load(ordering: .relaxed) &+ 1, ordering: .relaxed) }

    /// Logs an error, rate-limited because it may occur a hundred times a second.
    private func logError(_ what: String, _ error: SystemCallError) {
        let now = clock.monotonicMilliseconds()
        if let lastLoggedAt, now - lastLoggedAt < Self.millisecondsBetweenLines { return }
        lastLoggedAt = now
        logger.error("\(what)", metadata: ["reason": "\(error)"])
    }

    /// Answers a batch of `count` received datagrams and sends the responses together.
    private func serve(_ count: Int, _ socket: some DatagramTransport) {
        var staged = 0
        let now = clock.monotonicMilliseconds()
        threadPriority.adjust(now: now)
        let start = engine.startMeasuring(now: now)
        let isWanted = engine.isWanted(now: now)
        let queryTime = isWanted ? SystemTime.unixNanoseconds() : 0
        engine.value.enter(now: now, unixSeconds: clock.unixMilliseconds() / 1000)
        for slot in 0..<count {
            let (bytes, length) = unsafe socket.received(slot)
            unsafe engine.value.prepare(slot, bytes, length: length)
        }
        engine.value.lookAhead(count)
        for slot in 0..<count {
            let (bytes, length) = unsafe socket.received(slot)
            let out: UnsafeMutableRawPointer = unsafe socket.sendBytes(staged)
            let result = unsafe engine.value.answerPrepared(
                slot, bytes, length: length, out: out, capacity: socket.sendSize,
                transport: .udp, client: socket.client(slot))
            if isWanted, result != .deferred, length > 0 {
                unsafe record(
                    query: UnsafeRawBufferPointer(start: bytes, count: length),
                    answer: UnsafeRawBufferPointer(start: out, count: result.length),
                    endpoints: socket.endpoints(slot), queryTime: queryTime, now: now)
            }
            if case .response(let responseLength) = result {
                if engine.lookups != nil {
                    let response = unsafe UnsafeRawBufferPointer(start: out, count: responseLength)
                    unsafe engine.countLookup(slot, query: bytes, response: response, client: socket.client(slot))
                }
                socket.stage(staged, answering: slot, length: responseLength)
                staged &+= 1
            } else if result == .deferred, let deferral = engine.value.deferral {
                let query = unsafe [UInt8](UnsafeRawBufferPointer(start: bytes, count: length))
                deferred.submit(
                    DeferredQuery(
                        bytes: query, deferral: deferral, transport: .udp, path: .udp(socket.returnPath(slot))))
            }
        }
        engine.value.leave()
        if staged > 0 {
            let sent = socket.flush(staged)
            if sent.refused > 0 { engine.value.counters.unsent &+= UInt64(sent.refused) }
            if sent.segmented > 0 { segmented.add(UInt64(sent.segmented), ordering: .relaxed) }
            if sent.segmentFallbacks > 0 { segmentFallbacks.add(UInt64(sent.segmentFallbacks), ordering: .relaxed) }
            if let start { engine.latency.add(start.duration(to: .now), answers: staged) }
        }
        engine.flush(to: totals)
    }

    /// Not inlined, to keep the serving loop small.
    @inline(never)
    private func record(
        query: UnsafeRawBufferPointer, answer: UnsafeRawBufferPointer, endpoints: MessageEndpoints, queryTime: Int64,
        now: Int64
    ) {
        let metadata = QueryMetadata(
            endpoints: endpoints, isTCP: false, queryTime: queryTime, answeredAt: SystemTime.unixNanoseconds())
        unsafe engine.record(metadata, query, answer, now: now)
    }
}

private func udpWorkerMain(_ context: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
    guard let context = unsafe context else { return nil }
    // SAFETY: `start` retained the worker for this thread.
    let worker = unsafe Unmanaged<UDPWorker>.fromOpaque(context).takeRetainedValue()
    // SAFETY: the callee reads the string before it returns.
    unsafe cdatagram_name_thread("dns-udp")
    // Request short time slices: queries are more latency-sensitive than the writes that share the CPU.
    cdatagram_request_short_slices()
    worker.run()
    return nil
}
