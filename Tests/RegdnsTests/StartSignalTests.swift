import Foundation
import Glibc
import RegdnsTestKit
import Testing

@testable import regdns

/// Tests signals that arrive during startup, which a large zone file delays.
@Suite("Signals during startup")
struct StartSignalTests {
    /// Starts a server and returns once it handles signals but is not ready yet.
    private func startDelayedServer(_ folder: TemporaryFolder) async throws -> RegdnsProcess {
        var zone = "$ORIGIN example.test.\n$TTL 60\n@ IN SOA ns1 host 1 2 3 4 5\n@ IN NS ns1\n"
        for number in 0..<100_000 { zone += "h\(number) IN A 192.0.2.1\n" }
        try Data(zone.utf8).write(to: URL(filePath: "\(folder.path)/example.zone"))
        let process = try await RegdnsProcess([
            "serve", "--dns", "127.0.0.1:0", "--http", "127.0.0.1:0", "--etcd", "off", "--forward", "off", "--zones",
            folder.path,
        ])
        _ = try await eventually("the server waits for SIGHUP") { Self.isCaught(SIGHUP, by: process.pid) ? true : nil }
        #expect(!process.isReady)
        return process
    }

    private static func isCaught(_ signal: Int32, by pid: Int32) -> Bool {
        let status = (try? String(contentsOfFile: "/proc/\(pid)/status", encoding: .utf8)) ?? ""
        let caught = status.split(separator: "\n").first { $0.hasPrefix("SigCgt:") }?.split(separator: "\t").last
        return caught.flatMap { UInt64($0, radix: 16) }.map { $0 >> (signal - 1) & 1 == 1 } ?? false
    }

    @Test("SIGHUP is deferred until the server has started")
    func hangup() async throws {
        let folder = try TemporaryFolder()
        let process = try await startDelayedServer(folder)
        process.signal(SIGHUP)
        _ = try await process.line(beginning: "regdns ready ")
        _ = try await process.error(containing: "SIGHUP: reloading")
        process.signal(SIGTERM)
        #expect(try await process.end().status == 0)
    }

    @Test("SIGTERM and SIGINT abort startup immediately with status 0", arguments: [SIGTERM, SIGINT])
    func stop(signal: Int32) async throws {
        let folder = try TemporaryFolder()
        let process = try await startDelayedServer(folder)
        process.signal(signal)
        #expect(try await process.end().status == 0)
        #expect(!process.isReady)
    }
}
