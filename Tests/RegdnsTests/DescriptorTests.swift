import Foundation
import HTTPClient
import NIOCore
import NIOHTTP1
import RegdnsTestKit
import Settings
import Testing

@testable import CommandSupport
@testable import regdns

/// Tests a server that receives more connections than it has file descriptors.
@Suite("File descriptor exhaustion")
struct DescriptorTests {
    /// Starts a server with a descriptor limit, and returns it with the addresses from its ready line.
    private func start(limit: Int) async throws -> (ChildProcess, [String: String]) {
        let process = try await ChildProcess(
            "/usr/bin/prlimit",
            [
                "--nofile=\(limit):\(limit)", RegdnsProcess.binary.path(), "serve", "--dns", "127.0.0.1:0", "--http",
                "127.0.0.1:0", "--etcd", "127.0.0.1:0", "--forward", "off",
            ], environment: [:])
        let line = try await process.output.line(beginning: "regdns ready ", within: process.timeLimit)
        return (process, RunningServer.fields(line))
    }

    /// Returns how many descriptors an idle server has open, which depends on the number of cores.
    private func openAtRest() async throws -> Int {
        let (process, _) = try await start(limit: 4096)
        defer { process.signal(SIGKILL) }
        return try FileManager.default.contentsOfDirectory(atPath: "/proc/\(process.pid)/fd").count
    }

    @Test("The listener pauses, logs once, and recovers automatically", arguments: ["dns", "etcd", "http"])
    func connectionsWait(listener: String) async throws {
        // An eighth of the limit is set aside for health check probes.
        let limit = (try await openAtRest() + 30) * 8 / 7
        let (process, addresses) = try await start(limit: limit)
        defer { process.signal(SIGKILL) }
        let address = try #require(addresses[listener].flatMap { SocketEndpoint.parse($0) }?.socketAddress)
        let http = ServerClient(server: try ServerURL("http://" + (addresses["http"] ?? "")), token: nil)

        let idle = try await IdleConnections(60, to: address)
        _ = try await process.errors.line(containing: "running out of file descriptors", within: process.timeLimit)
        // The Swift runtime inspects its threads about once per second and aborts if no descriptor is free.
        let open = try FileManager.default.contentsOfDirectory(atPath: "/proc/\(process.pid)/fd").count
        #expect(open < limit)
        if listener != "http" {
            // The last descriptors are reserved for the HTTP listener, so that operators can get the status.
            let status = String(decoding: try await http.send(.GET, "/api/v1/status").body, as: UTF8.self)
            #expect(status.contains("--\(listener) \(address.ipAddress ?? "?")"), "\(status)")
        }
        await idle.close()
        let metrics = String(decoding: try await http.send(.GET, "/metrics").body, as: UTF8.self)
        let pauses = metrics.split(separator: "\n").first { $0.hasPrefix("regdns_listener_pauses_total ") }
        let count = Int(pauses?.split(separator: " ").last ?? "") ?? 0
        // An event loop that retried without pausing would count thousands per second.
        #expect((1...100).contains(count))
        let lookup = try await RegdnsProcess.run(["lookup", "web.skydns.local", "--dns", addresses["dns"] ?? ""])
        #expect(lookup.errors.contains("NXDOMAIN"), "\(lookup.errors)")
        process.signal(SIGTERM)
        let result = try await process.end()
        #expect(result.status == 0)
        #expect(result.errors.ranges(of: "running out of file descriptors").count == 1)
    }
}
