import DNSClient
import DNSServer
import Foundation
import Logging
import NIOCore
import NIOPosix
import RegdnsTestKit
import Testing

@testable import DNSForwarder
@testable import Settings
@testable import regdns

/// Tests loading upstream servers from a resolv.conf file.
@Suite("Upstream servers from a file")
struct ForwardingTests {
    /// A resolv.conf path in a temporary directory.
    private struct Scratch {
        let folder = FileManager.default.temporaryDirectory.appending(path: "regdns-\(UUID().uuidString)")
        var file: URL { folder.appending(path: "resolv.conf") }

        init() throws { try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true) }
        func remove() { try? FileManager.default.removeItem(at: folder) }

        func write(_ text: String) throws { try Data(text.utf8).write(to: file, options: .atomic) }
    }

    private static func source(_ flags: [String: [String]]) throws -> (UpstreamProvider, Forwarder) {
        let values = try SettingValues(.server, flags: flags, environment: [:], file: nil)
        let forwarder = Forwarder(
            configuration: ForwarderConfiguration(upstreams: []), group: MultiThreadedEventLoopGroup.singleton)
        let source = UpstreamProvider(
            try ForwardingConfiguration(values), forwarder: forwarder,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        return (source, forwarder)
    }

    @Test("The file may be missing, changes are applied, and the server's own address is skipped")
    func changes() throws {
        let scratch = try Scratch()
        defer { scratch.remove() }
        let path = scratch.file.path()
        let (source, forwarder) = try Self.source(["forward": [path], "dns": ["127.0.0.2:53"]])
        var servers: [String] { forwarder.upstreams.servers.map(\.description) }
        try source.load()
        #expect(servers == ["127.0.0.1:53"], "a missing resolv.conf means localhost")
        try scratch.write("nameserver 192.0.2.1\nnameserver 127.0.0.2\nnameserver 192.0.2.2\noptions rotate\n")
        source.reload(acceptsEmptyFile: false)
        #expect(servers == ["192.0.2.1:53", "192.0.2.2:53"])
        #expect(forwarder.upstreams.policy == .rotate)

        try scratch.write("")
        source.reload(acceptsEmptyFile: false)
        #expect(servers == ["192.0.2.1:53", "192.0.2.2:53"], "an empty file may be in the middle of a rewrite")
        source.reload(acceptsEmptyFile: false)
        #expect(servers == ["127.0.0.1:53"])
        try scratch.write("nameserver 192.0.2.3\n")
        source.reload(acceptsEmptyFile: false)
        try scratch.write("nameserver 127.0.0.2\n")
        source.reload(acceptsEmptyFile: true)
        #expect(servers == [])

        try scratch.write("nameserver 192.0.2.4\n")
        source.reload(acceptsEmptyFile: true)
        try FileManager.default.removeItem(at: scratch.file)
        try FileManager.default.createDirectory(at: scratch.file, withIntermediateDirectories: false)
        source.reload(acceptsEmptyFile: true)
        #expect(servers == ["192.0.2.4:53"], "an unreadable file changes nothing")
        #expect(throws: UserError.self) { try source.load() }
    }

    @Test("A symbolic link is resolved again on every reload")
    func links() throws {
        let scratch = try Scratch()
        defer { scratch.remove() }
        for number in 1...2 {
            try Data("nameserver 192.0.2.\(number)\n".utf8).write(to: scratch.folder.appending(path: "\(number)"))
        }
        let (source, forwarder) = try Self.source(["forward": [scratch.file.path()]])
        for number in 1...2 {
            try? FileManager.default.removeItem(at: scratch.file)
            try FileManager.default.createSymbolicLink(
                atPath: scratch.file.path(), withDestinationPath: scratch.folder.appending(path: "\(number)").path())
            source.reload(acceptsEmptyFile: false)
            #expect(forwarder.upstreams.servers.map(\.description) == ["192.0.2.\(number):53"])
        }
    }

    @Test(
        "The forwarding policy comes from the setting, then the file, and defaults to fastest",
        arguments: [
            (["forward": ["192.0.2.1"]], ForwardPolicy.fastest),
            (["forward": ["192.0.2.1"], "forward-policy": ["rotate"]], .rotate),
            (["forward": ["/nonexistent/resolv.conf"]], .sequential),
            (["forward": ["/nonexistent/resolv.conf"], "forward-policy": ["random"]], .random),
        ])
    func order(flags: [String: [String]], policy: ForwardPolicy) throws {
        let (source, forwarder) = try Self.source(flags)
        try source.load()
        #expect(forwarder.upstreams.policy == policy)
    }

    @Test("Stale responses are served for one day by default")
    func expiredAnswers() throws {
        let values = try SettingValues(.server, flags: [:], environment: [:], file: nil)
        #expect(try ServeSettings(values, hostName: "host").forwarding.serveStale == .seconds(86_400))
    }

    @Test("A server started without the file begins forwarding when it appears", arguments: [true, false])
    func appears(hangup: Bool) async throws {
        let scratch = try Scratch()
        defer { scratch.remove() }
        let other = try await RunningServer()
        #expect(try await other.run("add", "web", "10.0.0.7:8000", "--lease", "10m").status == 0)
        let process = try await RegdnsProcess([
            "serve", "--dns", "127.0.0.1:0", "--http", "off", "--etcd", "off", "--domain", "here.test", "--forward",
            scratch.file.path(),
        ])
        let address = RunningServer.fields(try await process.line(beginning: "regdns ready "))["dns"] ?? ""
        let location = try #require(SocketEndpoint.parse(other.dns))
        try scratch.write("nameserver [127.0.0.1]:\(location.port)\n")
        if hangup { process.signal(SIGHUP) }
        _ = try await process.error(containing: other.dns)
        let answer = try await RegdnsProcess.run(["lookup", "web.skydns.local", "--dns", address])
        #expect(answer.output == "10.0.0.7\n", "\(answer.errors)")
        for server in [process, other.process] {
            server.signal(SIGTERM)
            #expect(try await server.end().status == 0)
        }
    }
}
