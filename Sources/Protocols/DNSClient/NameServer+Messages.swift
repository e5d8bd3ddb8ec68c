package import DNSWire
package import NIOCore
import NIOPosix

extension NameServer {
    /// Sends an encoded message over UDP once, and waits up to `attemptTimeout` for the response with the same ID and
    /// opcode. Returns the response parsed and as it was received, or nil if there is none.
    ///
    /// - Parameter source: The local address, or nil to let the kernel choose.
    package func exchange(
        datagram request: [UInt8], from source: SocketAddress?
    ) async -> (message: Message, bytes: [UInt8])? {
        guard let sent = try? Message(reading: request) else { return nil }
        return try? await DNSExchange.send(
            request, to: address, over: .udp, group: MultiThreadedEventLoopGroup.singleton, from: source,
            until: .now() + TimeAmount(attemptTimeout)
        ) { bytes -> (message: Message, bytes: [UInt8])? in
            guard let message = try? Message(reading: bytes), message.id == sent.id,
                message.flags.contains(.response), message.flags.opcode == sent.flags.opcode
            else { return nil }
            return (message, bytes)
        }
    }
}
