import Foundation
import Glibc
import NIOCore
import RegdnsTestKit

@testable import ServerRuntime
@testable import regdns

/// A fake systemd that owns listening sockets, passes them to the server, and records its notifications.
/// SAFETY: every pointer refers to a live local or to a string that outlives the call.
final class FakeServiceManager: Sendable {
    enum Kind: Sendable { case stream, datagram }

    /// A listening socket and its name in `LISTEN_FDNAMES`.
    struct Socket: Sendable {
        let name: String
        let kind: Kind
        let descriptor: Int32
        let port: Int

        /// Binds a socket on 127.0.0.1.
        ///
        /// - Parameter port: The port, or 0 to let the kernel choose.
        init(_ name: String, _ kind: Kind, port: Int = 0) throws {
            let type = kind == .stream ? SOCK_STREAM : SOCK_DGRAM
            // Non-blocking and close-on-exec, like systemd's sockets.
            let open = socket(AF_INET, Int32(type.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
            let bound = try unsafe SocketAddress(ipAddress: "127.0.0.1", port: port).withSockAddr { address, size in
                unsafe bind(open, address, socklen_t(size))
            }
            guard bound == 0, kind == .datagram || listen(open, 128) == 0 else {
                throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EINVAL)
            }
            descriptor = open
            self.name = name
            self.kind = kind
            self.port = SocketInfo(open)?.address?.port ?? 0
        }
    }

    /// Returns a datagram socket and a stream socket on the same port, in that order.
    static func pair(_ name: String) throws -> [Socket] {
        for _ in 0..<15 {
            let datagrams = try Socket(name, .datagram)
            if let streams = try? Socket(name, .stream, port: datagrams.port) { return [datagrams, streams] }
            close(datagrams.descriptor)
        }
        let datagrams = try Socket(name, .datagram)
        return [datagrams, try Socket(name, .stream, port: datagrams.port)]
    }

    let sockets: [Socket]
    /// The lines of all notifications received so far.
    let heard = OutputBuffer()
    /// The value of `NOTIFY_SOCKET`.
    let socketPath: String
    private let listener: Int32
    private let folder: TemporaryFolder

    /// - Parameter isAbstract: Whether the notification socket has an abstract name instead of a path.
    init(_ sockets: [Socket] = [], isAbstract: Bool = false) throws {
        self.sockets = sockets
        folder = try TemporaryFolder()
        socketPath = (isAbstract ? "@" : "") + folder.path + "/notify"
        listener = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let path = (isAbstract ? [0] : []) + Array((folder.path + "/notify").utf8) + (isAbstract ? [] : [0])
        unsafe withUnsafeMutableBytes(of: &address) { bytes in
            for (index, byte) in path.enumerated() { unsafe bytes[2 + index] = byte }
        }
        let bound = unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe bind(listener, $0, socklen_t(2 + path.count))
            }
        }
        guard bound == 0 else { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EINVAL) }
        let (heard, messages) = (heard, listener)
        Thread.detachNewThread {
            var buffer = [UInt8](repeating: 0, count: 65_536)
            while true {
                let count = unsafe recv(messages, &buffer, buffer.count, 0)
                // The `shutdown` in `deinit` makes `recv` return 0.
                guard count > 0 else { break }
                heard.add(Data(buffer[..<count]) + Data("\n".utf8))
            }
            close(messages)
            heard.end()
        }
    }

    deinit {
        shutdown(listener, Int32(SHUT_RDWR))
        for socket in sockets { close(socket.descriptor) }
    }

    /// Waits for the first notification line that begins with `start`.
    func waitForNotification(_ start: String) async throws -> String {
        try await heard.line(beginning: start, within: .seconds(30))
    }

    /// Starts the server with the sockets, which also stay open in this process.
    func start(_ arguments: [String], environment: [String: String] = [:]) throws -> ManagedProcess {
        var variables = ["PATH": "/usr/bin:/bin", "HOME": "/nonexistent", "NOTIFY_SOCKET": socketPath]
        if !sockets.isEmpty {
            variables["LISTEN_FDS"] = "\(sockets.count)"
            variables["LISTEN_FDNAMES"] = sockets.map(\.name).joined(separator: ":")
        }
        return try ManagedProcess(
            arguments, environment: variables.merging(environment) { $1 }, sockets: sockets.map(\.descriptor))
    }
}

/// A server started with socket activation: sockets from descriptor 3 on, and its own PID in `LISTEN_PID`. It is killed
/// on deinitialization.
/// SAFETY: every pointer refers to a live local or to a string that outlives the call.
final class ManagedProcess: Sendable {
    let pid: Int32
    let output = OutputBuffer()
    let errors = OutputBuffer()
    private let status = OutputBuffer()

    init(_ arguments: [String], environment: [String: String], sockets: [Int32]) throws {
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        defer { unsafe posix_spawn_file_actions_destroy(&actions) }
        // Move the sockets above the target descriptor numbers, so that `dup2` cannot overwrite one.
        let copies = sockets.map { fcntl($0, F_DUPFD_CLOEXEC, 100) }
        let pipes = [Pipe(), Pipe()]
        for (number, copy) in copies.enumerated() {
            unsafe posix_spawn_file_actions_adddup2(&actions, copy, Int32(3 + number))
        }
        for (number, pipe) in pipes.enumerated() {
            unsafe posix_spawn_file_actions_adddup2(
                &actions, pipe.fileHandleForWriting.fileDescriptor, Int32(1 + number))
        }
        // Only the child knows its PID, so a shell sets `LISTEN_PID` and then execs the server.
        let line =
            ["/bin/sh", "-c", #"LISTEN_PID=$$ exec "$0" "$@""#, RegdnsProcess.binary.path()] + arguments
        var words = unsafe line.map { unsafe strdup($0) } + [nil]
        var variables = unsafe environment.map { unsafe strdup("\($0)=\($1)") } + [nil]
        defer { unsafe (words + variables).forEach { unsafe free($0) } }
        var pid: pid_t = 0
        let result = unsafe posix_spawn(&pid, "/bin/sh", &actions, nil, &words, &variables)
        for copy in copies { close(copy) }
        for pipe in pipes { try pipe.fileHandleForWriting.close() }
        guard result == 0 else { throw POSIXError(POSIXErrorCode(rawValue: result) ?? .EINVAL) }
        self.pid = pid
        for (pipe, text) in zip(pipes, [output, errors]) {
            Thread.detachNewThread {
                while case let data = pipe.fileHandleForReading.availableData, !data.isEmpty { text.add(data) }
                text.end()
            }
        }
        let (status, number) = (status, pid)
        Thread.detachNewThread {
            var code: Int32 = 0
            unsafe waitpid(number, &code, 0)
            status.add(Data("\(code & 0x7f == 0 ? code >> 8 & 0xff : 128 + code & 0x7f)".utf8))
            status.end()
        }
    }

    deinit { signal(SIGKILL) }

    func signal(_ number: Int32) { if !status.isClosed { kill(pid, number) } }

    /// Waits for the ready line and returns each listener's `HOST:PORT` by name.
    func isReady() async throws -> [String: String] {
        RunningServer.fields(try await output.line(beginning: "regdns ready ", within: .seconds(30)))
    }

    func error(containing text: String) async throws -> String {
        try await errors.line(containing: text, within: .seconds(30))
    }

    /// Waits for the process to exit and returns its status.
    func end() async throws -> Int32 { Int32(try await status.whole(within: .seconds(30))) ?? -1 }
}
