import Foundation
import NIOCore
import RegdnsTestKit
import Synchronization
import Testing

@testable import RESP

/// A real Redis server with its own directory. It is killed when the object is released.
final class RedisProcess: Sendable {
    let port: Int
    let directory: URL
    private let arguments: [String]
    private let process = Mutex<ChildProcess?>(nil)

    /// - Parameters:
    ///   - settings: Lines of redis.conf, excluding the client port.
    ///   - isSentinel: Whether to run as a Sentinel.
    init(_ settings: [String] = [], port: Int? = nil, isSecure: Bool = false, isSentinel: Bool = false) async throws {
        if let port { self.port = port } else { self.port = try await FreePorts.take(1)[0] }
        directory = FileManager.default.temporaryDirectory.appending(path: "regdns-redis-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        let file = directory.appending(path: "redis.conf")
        let ports = isSecure ? ["port 0", "tls-port \(self.port)"] : ["port \(self.port)"]
        let lines =
            ["bind 127.0.0.1", "dir \(directory.path())"] + ports + (isSentinel ? [] : ["save \"\""]) + settings
        try Data((lines.joined(separator: "\n") + "\n").utf8).write(to: file)
        arguments = [file.path()] + (isSentinel ? ["--sentinel"] : [])
        try await start()
    }

    deinit {
        process.withLock { $0?.signal(SIGKILL) }
        try? FileManager.default.removeItem(at: directory)
    }

    var server: RESPConfiguration.Server { .init(host: "127.0.0.1", port: port) }

    func start() async throws {
        let started = try await ChildProcess(
            "/usr/bin/redis-server", arguments, environment: ["PATH": "/usr/bin:/bin"], timeLimit: .seconds(60))
        process.withLock { $0 = started }
    }

    func pause() { process.withLock { $0?.signal(SIGSTOP) } }
    func resume() { process.withLock { $0?.signal(SIGCONT) } }

    /// Kills the process with SIGKILL.
    func kill() async throws {
        let process = process.withLock { $0.take() }
        process?.signal(SIGKILL)
        _ = try await process?.end()
    }

    /// Returns a direct client that bypasses the store under test, once the server responds.
    func probe(
        credentials: RESPConfiguration.Credentials? = nil, isSentinel: Bool = false,
        secure: (@Sendable (any Channel, String) throws -> Void)? = nil
    ) async throws -> RedisProbe {
        var configuration = RESPConfiguration(topology: .servers([server]), credentials: credentials)
        configuration.secure = secure
        // Allow for a heavily loaded machine.
        configuration.connectTimeout = .seconds(20)
        configuration.responseTimeout = .seconds(20)
        let until = ContinuousClock.now + .seconds(60)
        while true {
            do {
                let connection = try await RESPConnection.open(server, configuration, isSentinel: isSentinel) { 0 }
                return RedisProbe(connection: connection)
            } catch {
                guard ContinuousClock.now < until else { throw error }
                try await Task.sleep(for: .milliseconds(20))
            }
        }
    }
}

/// Reads and writes Redis as another program would.
struct RedisProbe: Sendable {
    let connection: RESPConnection

    @discardableResult
    func call(_ head: String, _ arguments: String..., then tail: String = "") async throws -> RESPValue {
        try await connection.call(RESPCommand(head, arguments.map { Array($0.utf8) }, tail))
    }

    func get(_ key: String) async throws -> String? { try await call("GET", key).string }

    /// Returns the TTL in milliseconds: -1 for no expiry, or -2 for a missing key.
    func timeToLive(_ key: String) async throws -> Int64? { try await call("PTTL", key).number }
}

/// Writes like Amalgam8's registry: the value and the expiry as two commands, and updates as read-modify-write.
struct GoWriter: Sendable {
    let probe: RedisProbe

    static func value(
        _ id: String, _ service: String, endpoint: String = "10.0.0.9:80", status: String = "UP", seconds: Int = 30,
        lastRenewal: String = "2026-01-02T03:04:05.678901234+01:00"
    ) -> String {
        #"{"ID":"\#(id)","ServiceName":"\#(service)","Endpoint":{"Type":"tcp","Value":"\#(endpoint)"},"#
            + #""Status":"\#(status)","Metadata":"eyJhIjoxfQ==","#
            + #""RegistrationTime":"2026-01-02T03:04:05.678901234+01:00","#
            + #""LastRenewal":"\#(lastRenewal)","TTL":\#(seconds)000000000,"Tags":["v1"],"Extension":null}"#
    }

    func put(_ key: String, _ value: String, seconds: Int?) async throws {
        try await probe.call("SET", key, value)
        if let seconds { try await probe.call("EXPIRE", key, "\(seconds)") }
    }

    /// Returns false if the instance does not exist.
    func setStatus(_ key: String, _ status: String, seconds: Int) async throws -> Bool {
        guard let value = try await probe.get(key) else { return false }
        let changed = value.replacing(/"Status":"[A-Z_]*"/, with: "\"Status\":\"\(status)\"")
        try await put(key, changed, seconds: status == "OUT_OF_SERVICE" ? nil : seconds)
        return true
    }
}
