import Foundation
import HTTPClient
import NIOHTTP1
import RegdnsTestKit
import Testing

@testable import CommandSupport
@testable import regdns

/// A real `regdns` child process, which is killed on deinitialization.
final class RegdnsProcess: Sendable {
    private let child: ChildProcess

    /// `$REGDNS`, or the binary that was built with the tests.
    static let binary: URL = {
        if let path = ProcessInfo.processInfo.environment["REGDNS"], !path.isEmpty { return URL(filePath: path) }
        let tests = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath()
        return tests.deletingLastPathComponent().appending(path: "regdns")
    }()

    /// Starts the process with a minimal environment plus `environment`.
    init(_ arguments: [String], environment: [String: String] = [:]) async throws {
        child = try await ChildProcess(
            Self.binary.path(), arguments,
            environment: ["PATH": "/usr/bin:/bin", "HOME": "/nonexistent"].merging(environment) { $1 })
    }

    deinit { child.signal(SIGKILL) }

    /// Runs the process until it exits.
    static func run(
        _ arguments: [String], environment: [String: String] = [:]
    ) async throws -> ChildProcess.Outcome {
        try await RegdnsProcess(arguments, environment: environment).end()
    }

    var pid: Int32 { child.pid }

    /// Whether the process has printed its ready line.
    var isReady: Bool { child.output.text.contains("regdns ready ") }

    /// Everything written to standard error so far.
    var errors: String { child.errors.text }

    func signal(_ number: Int32) { child.signal(number) }

    /// Waits for the process to exit.
    func end() async throws -> ChildProcess.Outcome { try await child.end() }

    /// Waits for the first line on standard output that begins with `start`.
    func line(beginning start: String) async throws -> String {
        do {
            return try await child.output.line(beginning: start, within: child.timeLimit)
        } catch {
            throw MissingLineError(description: "\(error)\nstandard error: \(child.errors.text)")
        }
    }

    /// Waits for the first line on standard error that contains `text`.
    func error(containing text: String) async throws -> String {
        try await child.errors.line(containing: text, within: child.timeLimit)
    }
}

private struct MissingLineError: Error, CustomStringConvertible {
    let description: String
}

/// A running server on ports that the kernel chose.
struct RunningServer: Sendable {
    let process: RegdnsProcess
    /// The `HOST:PORT` of each listener, keyed by its name in the ready line.
    let addresses: [String: String]

    /// Starts `serve` with `flags`, all listeners on port 0 and forwarding off.
    ///
    /// - Parameter http: The HTTP address, for tests that need a fixed one.
    init(
        _ flags: [String] = [], http: String = "127.0.0.1:0", environment: [String: String] = [:]
    ) async throws {
        process = try await RegdnsProcess(
            ["serve", "--dns", "127.0.0.1:0", "--http", http, "--etcd", "127.0.0.1:0", "--forward", "off"]
                + flags, environment: environment)
        let line = try await process.line(beginning: "regdns ready ")
        addresses = Self.fields(line)
    }

    static func fields(_ line: String) -> [String: String] {
        line.split(separator: " ").reduce(into: [:]) { fields, word in
            let parts = word.split(separator: "=", maxSplits: 1).map(String.init)
            if parts.count == 2 { fields[parts[0]] = parts[1] }
        }
    }

    var http: String { url("http") }
    var etcd: String { url("etcd") }

    private func url(_ name: String) -> String {
        let address = addresses[name] ?? ""
        return address.contains("://") ? address : "http://" + address
    }

    var dns: String { addresses["dns"] ?? "" }

    /// Sends a GET request and returns the status code.
    func get(_ path: String) async throws -> Int {
        try await ServerClient(server: try ServerURL(http), token: nil).send(.GET, path).status
    }

    /// Runs a client command against this server.
    func run(_ arguments: String...) async throws -> ChildProcess.Outcome {
        let target = arguments.first == "lookup" ? ["--dns", dns] : ["--server", http]
        return try await RegdnsProcess.run(arguments + target)
    }
}
