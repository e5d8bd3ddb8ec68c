import Glibc
import Logging
import NIOCore
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// Recovery of a UDP worker from socket failures.
@Suite struct UDPWorkerTests {
    /// Tracks the sockets that a worker binds, all on the same port.
    private final class Sockets: Sendable {
        private let bound = Mutex<(port: Int, descriptors: [Int32])>((0, []))

        var count: Int { bound.withLock { $0.descriptors.count } }
        var port: Int { bound.withLock { $0.port } }

        func bind() throws(SystemCallError) -> DatagramSocket {
            guard let address = try? SocketAddress(ipAddress: "127.0.0.1", port: port) else {
                throw SystemCallError(call: "address", code: EINVAL)
            }
            let socket = try DatagramSocket(binding: address, onlyIPv6: false, answerSize: UDPSizes().longest)
            bound.withLock { bound in
                bound.port = DatagramSocket.port(of: socket.descriptor)
                bound.descriptors.append(socket.descriptor)
            }
            return socket
        }

        /// Replaces the last socket's descriptor with `/dev/null`.
        func breakLast() throws {
            let last = try #require(bound.withLock { $0.descriptors.last })
            let null = unsafe open("/dev/null", O_RDWR)
            #expect(null >= 0 && dup2(null, last) == last)
            close(null)
        }
    }

    @Test("A worker that loses its socket binds a new one")
    func lostSocket() async throws {
        let harness = try ViewHarness()
        try harness.put("/skydns/local/skydns/web/a", #"{"host":"192.0.2.1"}"#)
        let deferred = DeferredAnswers(
            view: harness.view, engine: try harness.anotherReader().engine, slowQueries: try harness.slowQueries(),
            forwarder: forwarder(to: []), stubs: nil,
            allowed: [], clock: .system, udpSizes: UDPSizes())
        let sockets = Sockets()
        let worker = try UDPWorker(
            address: "here", bind: { () throws(SystemCallError) -> any DatagramTransport in try sockets.bind() },
            engine: harness.engine, deferred: deferred, totals: EngineTotals(), clock: .system,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        #expect(worker.livenessCount == nil)
        try worker.start()
        defer { worker.stop() }
        let client = forwarder(to: [try SocketAddress(ipAddress: "127.0.0.1", port: sockets.port)]) { $0.cacheSize = 0 }
        try await client.expectAddress(ClientQuery("web.skydns.local"))

        try sockets.breakLast()
        await eventually("the lost socket is reported", { worker.lostSocket != nil })
        await eventually("another socket works", { worker.lostSocket == nil })
        #expect(sockets.count == 2)
        try await client.expectAddress(ClientQuery("web.skydns.local"))

        let before = worker.livenessCount
        await eventually("the liveness count advances without queries", { worker.livenessCount != before })
        worker.stop()
        await eventually("the worker stops", { worker.livenessCount == nil })
    }
}
