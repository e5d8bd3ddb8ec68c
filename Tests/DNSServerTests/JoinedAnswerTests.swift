import DNSWire
import Foundation
import Glibc
import Logging
import NIOCore
import RegistryStore
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// Responses that are sent as segments of one message reach the right client as separate, complete datagrams.
@Suite(.serialized) struct JoinedAnswerTests {
    /// A client with a connected socket, which accepts responses only from the address that it queried.
    private struct Client {
        let descriptor: Int32
        let queries: [ClientQuery]

        init(querying server: SocketAddress, _ queries: [ClientQuery]) throws {
            descriptor = socket(server.family, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
            self.queries = queries
            var timeLimit = timeval(tv_sec: 5, tv_usec: 0)
            unsafe setsockopt(
                descriptor, SOL_SOCKET, SO_RCVTIMEO, &timeLimit, socklen_t(MemoryLayout<timeval>.size))
            #expect(unsafe server.withSockAddr { unsafe connect(descriptor, $0, socklen_t($1)) } == 0)
        }

        func sendQuery() throws {
            for query in queries {
                let bytes = try query.bytes
                #expect(unsafe send(descriptor, bytes, bytes.count, 0) == bytes.count)
            }
        }

        /// Expects one complete response for each query.
        func expectAnswers() throws {
            var open = Dictionary(uniqueKeysWithValues: queries.map { ($0.id, $0) })
            var bytes = [UInt8](repeating: 0, count: 65_536)
            while !open.isEmpty {
                let length = unsafe recv(descriptor, &bytes, bytes.count, 0)
                try #require(length > 0, "\(open.count) of \(queries.count) answers are missing")
                let answer = try Message(reading: Array(bytes.prefix(length)))
                let pending = open.removeValue(forKey: answer.id)
                let query = try #require(pending)
                #expect(answer.name == "\(query.name)." || answer.name == query.name)
                #expect(answer.addresses.count == JoinedAnswerTests.services[query.name])
            }
        }
    }

    /// Names of several lengths, with the number of their instances.
    private static let services = [
        "a.skydns.local": 1, "bc.skydns.local": 1, "defgh.skydns.local": 1, "few.skydns.local": 3,
        "many.skydns.local": 50,
    ]

    private static func queries(_ count: Int, from first: Int = 0) -> [ClientQuery] {
        let names = services.keys.sorted()
        return (first..<first + count).map { number in
            ClientQuery(names[number % names.count]).with {
                $0.id = UInt16(number)
                $0.edns = EDNS(payloadSize: 4096)
            }
        }
    }

    /// Sends all queries before starting the worker, so that they arrive in one batch.
    private static func withWorker(
        _ socket: DatagramSocket, _ clients: [Client], _ body: (UDPWorker) async throws -> Void
    ) async throws {
        let harness = try ViewHarness()
        for (name, count) in services {
            let service = try #require(name.split(separator: ".").first)
            for number in 0..<count {
                try harness.put("/skydns/local/skydns/\(service)/i\(number)", #"{"host":"192.0.2.\#(number)"}"#)
            }
        }
        let deferred = DeferredAnswers(
            view: harness.view, engine: try harness.anotherReader().engine, slowQueries: try harness.slowQueries(),
            forwarder: forwarder(to: []), stubs: nil,
            allowed: [], clock: .system, udpSizes: UDPSizes())
        let worker = try UDPWorker(
            address: "here", bind: { () throws(SystemCallError) -> any DatagramTransport in socket },
            engine: harness.engine, deferred: deferred, totals: EngineTotals(), clock: .system,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        defer {
            worker.stop()
            for client in clients { close(client.descriptor) }
        }
        for client in clients { try client.sendQuery() }
        try worker.start()
        try await body(worker)
    }

    /// Expects every response, and waits until the worker has counted them. It counts a batch after sending it, so the
    /// counters are final only once its next loop iteration has begun.
    private static func expectAnswers(from worker: UDPWorker, to clients: [Client]) async throws {
        for client in clients { try client.expectAnswers() }
        let iteration = worker.livenessCount
        await eventually("the worker finishes its batch", { worker.livenessCount != iteration })
    }

    private static func server(_ address: String) throws -> DatagramSocket {
        try DatagramSocket(
            binding: SocketAddress(ipAddress: address, port: 0), onlyIPv6: false, answerSize: UDPSizes().longest)
    }

    private static func clients(
        _ socket: DatagramSocket, _ addresses: [String], each count: Int
    ) throws -> [Client] {
        let port = DatagramSocket.port(of: socket.descriptor)
        return try addresses.enumerated().map { number, address in
            try Client(
                querying: SocketAddress(ipAddress: address, port: port), queries(count, from: number * count))
        }
    }

    @Test(
        "Each client gets its responses from the address that it queried",
        arguments: [
            ("127.0.0.1", ["127.0.0.1", "127.0.0.1"]), ("::1", ["::1", "::1"]),
            ("0.0.0.0", ["127.0.0.1", "127.0.0.2", "127.0.0.2"]),
            ("::", ["::1", "127.0.0.1", "127.0.0.3", "::1"]),
        ])
    func joined(listening: String, destinations: [String]) async throws {
        let socket = try Self.server(listening)
        let clients = try Self.clients(socket, destinations, each: 16)
        try await Self.withWorker(socket, clients) { worker in
            try await Self.expectAnswers(from: worker, to: clients)
            #expect(worker.segmentedCount > UInt64(8 * clients.count))
            #expect(worker.segmentFallbackCount == 0)
        }
    }

    @Test("Responses to different client ports are not joined")
    func single() async throws {
        let socket = try Self.server("127.0.0.1")
        let clients = try Self.clients(socket, [String](repeating: "127.0.0.1", count: 40), each: 1)
        try await Self.withWorker(socket, clients) { worker in
            try await Self.expectAnswers(from: worker, to: clients)
            #expect(worker.segmentedCount == 0)
        }
    }

    @Test("If the kernel rejects segmentation, responses are sent individually and it is not retried soon")
    func refused() async throws {
        let socket = try Self.server("127.0.0.1")
        // The kernel refuses segmentation when checksums are disabled.
        var isOff: Int32 = 1
        #expect(unsafe setsockopt(socket.descriptor, SOL_SOCKET, SO_NO_CHECK, &isOff, 4) == 0)
        let clients = try Self.clients(socket, ["127.0.0.1", "127.0.0.1"], each: 20)
        try await Self.withWorker(socket, clients) { worker in
            try await Self.expectAnswers(from: worker, to: clients)
            let parted = worker.segmentFallbackCount
            #expect(parted > 0)
            for client in clients { try client.sendQuery() }
            try await Self.expectAnswers(from: worker, to: clients)
            #expect(worker.segmentFallbackCount == parted && worker.segmentedCount == 0)
        }
    }

    @Test(
        "Responses longer than the path MTU are sent individually, and shorter ones are joined",
        .enabled(if: geteuid() == 0))
    func smallMTU() async throws {
        let (socket, clients) = try await Self.onNetwork(mtu: 600) {
            let socket = try Self.server("127.0.0.1")
            return (socket, try Self.clients(socket, ["127.0.0.1"], each: 50))
        }
        try await Self.withWorker(socket, clients) { worker in
            try await Self.expectAnswers(from: worker, to: clients)
            #expect(worker.segmentFallbackCount == 1)
            #expect(worker.segmentedCount >= 30)
        }
    }

    /// Creates sockets in a new network namespace, on a dedicated thread. The namespace lives as long as they do.
    private static func onNetwork<Result: Sendable>(
        mtu: Int, _ make: @escaping @Sendable () throws -> Result
    ) async throws -> Result {
        try await withCheckedThrowingContinuation { continuation in
            Thread.detachNewThread {
                continuation.resume(
                    with: Swift.Result {
                        // SAFETY: the signature is `int unshare(int)`, which Swift's Glibc module does not expose.
                        let unshare = unsafe unsafeBitCast(
                            try #require(dlsym(nil, "unshare")), to: (@convention(c) (Int32) -> Int32).self)
                        let newNetwork: Int32 = 0x4000_0000
                        try #require(unshare(newNetwork) == 0, "cannot create a network namespace: \(errno)")
                        try #require(unsafe system("ip link set lo mtu \(mtu) up") == 0)
                        return try make()
                    })
            }
        }
    }
}
