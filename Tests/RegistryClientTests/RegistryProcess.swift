import Foundation
import RegdnsTestKit
import RegistryClient
import Testing

/// A real regdns process on ephemeral ports.
final class RegistryProcess: Sendable {
    private let child: ChildProcess
    let url: String

    /// - Parameter port: The HTTP port, or 0 for an ephemeral one.
    init(_ flags: [String] = [], port: Int = 0) async throws {
        let tests = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath()
        let built = tests.deletingLastPathComponent().appending(path: "regdns").path()
        let named = ProcessInfo.processInfo.environment["REGDNS"].flatMap { $0.isEmpty ? nil : $0 }
        child = try await ChildProcess(
            named ?? built,
            [
                "serve", "--dns", "127.0.0.1:0", "--http", "127.0.0.1:\(port)", "--etcd", "off", "--forward", "off",
                "--lease-min", "1s",
            ] + flags, environment: ["PATH": "/usr/bin:/bin", "HOME": "/nonexistent"])
        let line = try await child.output.line(beginning: "regdns ready ", within: child.timeLimit)
        let address = try #require(line.split(separator: " ").first { $0.hasPrefix("http=") }).dropFirst(5)
        url = address.contains("://") ? String(address) : "http://\(address)"
    }

    deinit { child.signal(SIGKILL) }

    /// Kills the process to simulate a crash.
    func kill() async throws {
        child.signal(SIGKILL)
        _ = try await child.end()
    }
}

/// Collects a client's notices so that a test can wait for them.
final class Notices: Sendable {
    let all: AsyncStream<RegdnsNotice>
    private let continuation: AsyncStream<RegdnsNotice>.Continuation

    init() { (all, continuation) = AsyncStream.makeStream() }

    var settings: RegdnsClient.Settings {
        var settings = RegdnsClient.Settings()
        settings.onNotice = { [continuation] in _ = continuation.yield($0) }
        return settings
    }

    /// Waits for the next notice of this kind.
    func wait(for kind: RegdnsNotice.Kind) async -> RegdnsNotice? { await all.first { $0.kind == kind } }
}

extension AsyncStream {
    /// Returns the next element without needing an iterator.
    func next() async -> Element? { await first { _ in true } }
}

extension ServiceChanges.Iterator {
    /// Returns the next change, or throws if the sequence has ended.
    mutating func one() async throws -> ServiceChange {
        guard let change = try await next() else { throw CancellationError() }
        return change
    }
}

/// Polls until the condition is true. The test's time limit ends the wait otherwise.
func until(_ condition: () async throws -> Bool) async throws {
    while try await !condition() { try await Task.sleep(for: .milliseconds(20)) }
}
