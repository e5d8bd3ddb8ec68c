import Glibc
import NIOCore
import Testing

@testable import DNSServer

struct DatagramOutboxTests {
    /// A client that has sent a query. Its socket is connected, so it accepts only responses from the queried address.
    private final class Client {
        let path: DatagramSocket.ReturnPath
        private let descriptor: Int32

        init(of server: DatagramSocket, at host: String) throws {
            let address = try SocketAddress(ipAddress: host, port: DatagramSocket.port(of: server.descriptor))
            let descriptor = socket(address.family, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
            #expect(unsafe address.withSockAddr { unsafe connect(descriptor, $0, socklen_t($1)) } == 0)
            #expect(unsafe Glibc.send(descriptor, "query", 5, 0) == 5)
            let count = try server.receive()
            try #require(count == 1)
            self.descriptor = descriptor
            path = server.returnPath(0)
        }

        deinit { close(descriptor) }

        /// Returns the next datagram, or nil if none arrives in time.
        func receive(milliseconds: Int32 = 5000) -> [UInt8]? {
            var event = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            guard unsafe poll(&event, 1, milliseconds) == 1 else { return nil }
            var bytes = [UInt8](repeating: 0, count: 512)
            let length = unsafe recv(descriptor, &bytes, 512, 0)
            return length < 0 ? nil : Array(bytes[..<length])
        }
    }

    private static func server(_ host: String) throws -> DatagramSocket {
        try DatagramSocket(binding: SocketAddress(ipAddress: host, port: 0), onlyIPv6: false, answerSize: 512)
    }

    @Test("A batch is sent when it ends, through each client's socket and from the address that it queried")
    func mixedBatch() throws {
        let (specific, wildcard) = (try Self.server("127.0.0.1"), try Self.server("::"))
        let clients = try [
            Client(of: wildcard, at: "127.0.0.2"), Client(of: specific, at: "127.0.0.1"),
            Client(of: wildcard, at: "::1"), Client(of: specific, at: "127.0.0.1"),
        ]
        let responses: [[UInt8]] = [[1], [2, 2], [3, 3, 3], [4]]
        let outbox = DatagramOutbox()
        outbox.batch {
            for (client, response) in zip(clients, responses) { outbox.send(response, to: client.path) }
            for client in clients { #expect(client.receive(milliseconds: 0) == nil) }
        }
        #expect(clients.compactMap { $0.receive() } == responses)
        for client in clients { #expect(client.receive(milliseconds: 0) == nil) }
    }

    @Test("A response outside a batch is sent immediately, and so is a full batch")
    func immediateResponses() throws {
        let client = try Client(of: Self.server("127.0.0.1"), at: "127.0.0.1")
        let outbox = DatagramOutbox()
        outbox.send([255], to: client.path)
        #expect(client.receive() == [255])
        outbox.batch {
            for number: UInt8 in 0...64 { outbox.send([number], to: client.path) }
            for number: UInt8 in 0..<64 { #expect(client.receive() == [number]) }
            #expect(client.receive(milliseconds: 0) == nil)
        }
        #expect(client.receive() == [64])
    }

    @Test("A response that the kernel rejects does not affect the rest of its batch")
    func rejectedResponse() throws {
        let client = try Client(of: Self.server("127.0.0.1"), at: "127.0.0.1")
        let outbox = DatagramOutbox()
        outbox.batch {
            outbox.send([UInt8](repeating: 0, count: 70_000), to: client.path)
            outbox.send([1], to: client.path)
        }
        #expect(client.receive() == [1])
    }
}
