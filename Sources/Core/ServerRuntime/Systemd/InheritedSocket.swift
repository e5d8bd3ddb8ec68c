import Basics
import NIOCore
package import Settings

/// A socket inherited from the service manager through socket activation (`LISTEN_FDS` in sd_listen_fds(3)).
///
/// The manager keeps its own copy open, so traffic queues in the socket across restarts. The server must therefore only
/// close it, and never shut it down.
package struct InheritedSocket: Hashable, Sendable {
    package let descriptor: Int32
    /// The unit's `FileDescriptorName=`, or the manager's default name.
    package let name: String
    /// Whether it is a stream socket rather than a datagram socket.
    package let isStream: Bool
    package let endpoint: SocketEndpoint

    private static let firstDescriptor: Int32 = 3
    private static let maxCount = 256

    /// Returns the sockets passed to this process, or none if `LISTEN_PID` names another process.
    package static func all(_ environment: [String: String], pid: Int32) throws(UserError) -> [InheritedSocket] {
        guard let owner = environment["LISTEN_PID"], owner == "\(pid)", let text = environment["LISTEN_FDS"] else {
            return []
        }
        guard let count = Int(text), (0...maxCount).contains(count) else {
            throw UserError(
                what: "LISTEN_FDS", why: "\(PlainText.quoted(text)) is not a valid socket count",
                remedy: "expected a number from 0 to \(maxCount), as set by systemd")
        }
        let names = environment["LISTEN_FDNAMES"].map {
            $0.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        }
        if let names, names.count != count, count > 0 {
            throw UserError(
                what: "LISTEN_FDNAMES", why: "has \(names.count) names for \(count) sockets",
                remedy: "expected one name per socket, as set by systemd")
        }
        return try (0..<count).map { number throws(UserError) in
            try InheritedSocket(firstDescriptor + Int32(number), names?[number] ?? "")
        }
    }

    private init(_ descriptor: Int32, _ name: String) throws(UserError) {
        self.descriptor = descriptor
        self.name = name
        let what = Self.label(descriptor, name)
        func socketError(_ why: String, _ remedy: String) -> UserError {
            UserError(what: what, why: why, remedy: remedy)
        }
        guard ServiceManagerSyscalls.setCloseOnExec(descriptor) else {
            throw socketError("is not open", "the service manager must pass as many sockets as LISTEN_FDS specifies")
        }
        let listenRemedy = "expected ListenStream= or ListenDatagram= with an IP address and a port"
        guard let info = SocketInfo(descriptor) else { throw socketError("is not a socket", listenRemedy) }
        guard let address = info.address, let endpoint = SocketEndpoint(address) else {
            throw socketError("is not an IPv4 or IPv6 socket", listenRemedy)
        }
        self.endpoint = endpoint
        isStream = info.isStream
        guard info.isStream || info.isDatagram else {
            throw socketError("is not a stream or datagram socket", listenRemedy)
        }
        guard !info.isStream || info.isListening else {
            throw socketError("is a connected socket, not a listening socket", "set Accept=no in its socket unit")
        }
    }

    /// A description of the socket for errors and warnings.
    package var location: String {
        Self.label(descriptor, name) + " (\(endpoint), \(isStream ? "stream" : "datagram"))"
    }

    private static func label(_ descriptor: Int32, _ name: String) -> String {
        "socket \(descriptor)\(name.isEmpty ? "" : " '\(name)'") from the service manager"
    }
}
