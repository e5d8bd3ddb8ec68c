import DNSWire
import NIOCore
import Testing

@testable import DNSServer

/// The endpoints that AF_XDP serves on an interface.
@Suite struct OrdinarySocketsTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let listeners: [String]
        let addresses: Set<String>
        var testDescription: String { listeners.joined(separator: " ") }
    }

    /// The interface's own addresses.
    static let own = ["192.0.2.1", "2001:db8::1", "127.0.0.1"]

    @Test(
        "The endpoints are the listeners' addresses, or the interface's addresses for a wildcard",
        arguments: [
            Case(listeners: ["::"], addresses: ["192.0.2.1", "2001:db8::1"]),
            Case(listeners: ["0.0.0.0"], addresses: ["192.0.2.1"]),
            Case(listeners: ["::", "198.51.100.1"], addresses: ["2001:db8::1", "198.51.100.1"]),
            Case(listeners: ["127.0.0.1", "::1"], addresses: []),
        ])
    func boundAddresses(_ each: Case) throws {
        let here = try SocketAddress(ipAddress: "127.0.0.1", port: 0)
        let sockets = OrdinarySockets()
        var held: [DatagramSocket] = []
        for text in each.listeners {
            let socket = try DatagramSocket(binding: here, onlyIPv6: false, answerSize: 512)
            held.append(socket)
            sockets.register(
                socket, at: try SocketAddress(ipAddress: text, port: 53), onlyIPv6: each.listeners.count > 1)
        }
        func address(_ text: String) throws -> IPAddress {
            IPAddress(try SocketAddress(ipAddress: text, port: 53))
        }
        let wanted = try Set(each.addresses.map { LocalEndpoint(address: try address($0), port: 53) })
        #expect(sockets.endpoints(at: try Self.own.map(address)) == wanted)
        for endpoint in wanted { #expect(sockets.socket(for: endpoint.address, port: 53) != nil) }
        #expect(sockets.socket(for: try address("192.0.2.1"), port: 54) == nil)
        held = []
        for endpoint in wanted { #expect(sockets.socket(for: endpoint.address, port: 53) == nil, "it has ended") }
    }
}
