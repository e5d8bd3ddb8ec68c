import Glibc
import NIOCore

extension Channel {
    /// Sends a datagram immediately. Call this on the channel's event loop.
    ///
    /// `write` closes the channel after most errors, including those of a missing route or a firewall rule, which
    /// concern one packet. A socket that the service manager has passed in could not be opened again.
    ///
    /// - Returns: False if the socket's buffer is full.
    func sendDatagram(_ bytes: [UInt8], to target: SocketAddress) throws -> Bool {
        // SAFETY: the descriptor and both pointers are used only during the call, with the lengths of their buffers.
        let code: Int32? = try pipeline.syncOperations.withUnsafeTransportIfAvailable(of: Int32.self) { descriptor in
            unsafe target.withSockAddr { address, length in
                unsafe sendto(descriptor, bytes, bytes.count, 0, address, socklen_t(length)) < 0 ? errno : 0
            }
        }
        guard code == 0 || code == EAGAIN else { throw IOError(errnoCode: code ?? ENOTSOCK, reason: "sendto") }
        return code == 0
    }
}
