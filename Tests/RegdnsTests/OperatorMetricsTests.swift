import DNSServer
import Foundation
import HTTPClient
import NIOHTTP1
import RegdnsTestKit
import Testing

@testable import CommandSupport
@testable import Metrics
@testable import Telemetry
@testable import regdns

@Suite("Query log and process metrics", .timeLimit(.minutes(2)))
struct OperatorMetricsTests {
    @Test("A rotating log file uses at most twice its limit and is recreated after removal")
    func boundedFile() throws {
        let folder = try TemporaryFolder()
        let path = folder.path + "/questions.log"
        let file = RotatingFile(path: path, maxBytes: 100)
        func size(_ path: String) -> Int { (try? Data(contentsOf: URL(filePath: path)).count) ?? 0 }
        for _ in 0..<7 { try file.append([UInt8](repeating: 0x61, count: 40)) }
        #expect(size(path) == 40 && size(path + ".1") == 80)
        try FileManager.default.removeItem(atPath: path)
        try file.append([0x62])
        #expect(size(path) == 1)
        #expect(throws: (any Error).self) { try RotatingFile(path: folder.path + "/no/such/file").append([]) }
    }

    @Test("A path under /dev is never rotated")
    func systemNames() throws {
        let folder = try TemporaryFolder()
        let path = try folder.write("output", "")
        let output = try FileHandle(forWritingTo: URL(filePath: path))
        defer { try? output.close() }
        let file = RotatingFile(path: "/dev/fd/\(output.fileDescriptor)", maxBytes: 10)
        for _ in 0..<3 { try file.append([UInt8](repeating: 0x61, count: 8)) }
        #expect(try Data(contentsOf: URL(filePath: path)).count == 24)
    }

    @Test("Process usage is parsed from /proc, whatever the process name contains")
    func usage() throws {
        let text =
            "7 (a ) b) S 1 7 7 0 -1 4194560 10 0 0 0 250 50 0 0 20 0 9 0 1000 8192000 300 18446744073709551615 1 1\n"
        let usage = try #require(ProcessUsage(text, ticksPerSecond: 100, pageSize: 4096))
        #expect(usage.processorSeconds == 3 && usage.startSeconds == 10)
        #expect(usage.virtualBytes == 8_192_000 && usage.residentBytes == 1_228_800)
        #expect(ProcessUsage("7 (a) S 1", ticksPerSecond: 100, pageSize: 4096) == nil)
        #expect(ProcessUsage.bootTime("cpu 1 2\nbtime 1700000000\nprocesses 5\n") == 1_700_000_000)
    }

    @Test("Queries are logged to a file, and metrics have the conventional names")
    func fromOutside() async throws {
        let folder = try TemporaryFolder()
        let path = folder.path + "/questions.log"
        let server = try await RunningServer(["--query-log", "all", "--query-log-file", path, "--log-format", "json"])
        #expect(try await server.run("add", "web", "10.0.0.7:8000").status == 0)
        #expect(try await server.run("add", "web", "10.0.0.8:8000").status == 0)
        #expect(try await server.run("lookup", "web.skydns.local", "SRV").status == 0)
        #expect(try await server.run("lookup", "none.skydns.local").status == 1)
        let client = ServerClient(server: try ServerURL(server.http), token: nil)
        let metrics = String(decoding: try await client.send(.GET, "/metrics").body, as: UTF8.self)
        for part in [
            "regdns_build_info{version=\"", "regdns_ready 1\n", "process_cpu_seconds_total ",
            "process_resident_memory_bytes ", "process_start_time_seconds ", "process_open_fds ",
            #"regdns_registry_service_instances{namespace="default",service="web"} 2"#,
            #"regdns_dns_response_seconds_bucket{source="local",le="+Inf"} "#,
        ] {
            #expect(metrics.contains(part), "\(part)")
        }
        // Each help text must be long enough to make sense without the metric's name.
        let helps = metrics.split(separator: "\n").filter { $0.hasPrefix("# HELP regdns_dns_") }
        #expect(helps.allSatisfy { $0.split(separator: " ").dropFirst(3).count >= 3 }, "\(helps)")

        server.process.signal(SIGTERM)
        #expect(try await server.process.end().status == 0)
        let lines = String(decoding: try Data(contentsOf: URL(filePath: path)), as: UTF8.self)
        #expect(lines.contains(#""name":"web.skydns.local.""#) && lines.contains(#""type":"SRV""#), "\(lines)")
        #expect(lines.contains(#""rcode":"NXDOMAIN""#) && lines.contains(#""client":"127.0.0.1""#), "\(lines)")
    }

    @Test("An unwritable query log file prevents startup")
    func unwritableFile() async throws {
        let folder = try TemporaryFolder()
        let result = try await RegdnsProcess.run([
            "serve", "--dns", "127.0.0.1:0", "--http", "off", "--etcd", "off", "--forward", "off", "--query-log", "all",
            "--query-log-file", folder.path + "/no/such/file",
        ])
        #expect(result.status == 2)
        #expect(result.errors.contains("regdns: --query-log-file "), "\(result.errors)")
    }
}
