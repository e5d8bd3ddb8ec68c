import DNSWire
import Foundation
import Logging
import RegistryClient
import ServiceLifecycle
import Synchronization
import Testing
import UnixSignals

@Suite("docs/guides/swift-client.md", .timeLimit(.minutes(1)))
struct TutorialTests {
    private static func text(_ path: String) throws -> String {
        let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..")
        return try String(contentsOf: root.appending(path: path), encoding: .utf8)
    }

    private static func lines(_ text: some StringProtocol) -> [String] {
        text.split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }
    }

    @Test("The guide's code blocks match the compiled tutorial")
    func code() throws {
        let compiled = Self.lines(try Self.text("Tests/RegistryClientTests/Tutorial.swift")).joined(separator: "\n")
        let parts = try Self.text("docs/guides/swift-client.md").components(separatedBy: "```swift\n").dropFirst()
        let blocks = parts.compactMap { $0.components(separatedBy: "\n```").first }
        #expect(blocks.count > 8)
        // Skip the first block, which is the manifest that Tests/Elsewhere uses.
        for block in blocks.dropFirst() {
            #expect(compiled.contains(Self.lines(block).joined(separator: "\n")), "\(block)")
        }
    }

    @Test("The tutorial produces the output that the guide describes")
    func run() async throws {
        let server = try await RegistryProcess()
        let logged = Mutex<[String]>([])
        try await Tutorial.run(server: server.url) { line in logged.withLock { $0.append(line) } }
        let lines = logged.withLock { $0 }
        #expect(lines.first?.contains("is at http://10.0.0.7:8000, and resolves as [\"web.skydns.local\"") == true)
        #expect(lines.contains { $0.hasSuffix("is registered until this closure returns") })
        #expect(lines.contains("web has 0 instances"))
        #expect(lines.last == "web is team/web@sha256:1f")
        let client = try RegdnsClient(server.url)
        #expect(await Tutorial.heartbeat("nobody", client) == "register again")
        #expect(try await client.services() == [])
    }

    @Test("The tutorial's checked instance can be drained")
    func health() async throws {
        let server = try await RegistryProcess()
        let client = try RegdnsClient(server.url)
        let lines = try await Tutorial.checkAndDrain(client, endpoint: String(server.url.trimmingPrefix("http://")))
        #expect(lines == ["maintenance: new disk"])
    }

    private struct WebServer: Service {
        func run() async throws { try await gracefulShutdown() }
    }

    #if ServiceLifecycle
        @Test("RegistrationService keeps an instance registered while its group runs")
        func group() async throws {
            let server = try await RegistryProcess()
            let client = try RegdnsClient(server.url)
            let group = Tutorial.group(WebServer(), client)
            let running = Task { try await group.run() }
            try await until { try await client.instances(of: "web").count == 1 }
            await group.triggerGracefulShutdown()
            try await running.value
            #expect(try await client.instances(of: "web").isEmpty)
        }
    #endif

    @Test("The DNS example builds a query and parses the SRV response")
    func dns() async throws {
        let places = try await Tutorial.places(of: "web.skydns.local") { query in
            let request = try Message(reading: query)
            var answer = ResponseWriter(limit: 512, id: request.id, question: request.questions.first)
            let target = try DomainName("i1.web.skydns.local")
            let rdata = RDATA.srv(priority: 10, weight: 1, port: 8_000, target: target)
            let record = ResourceRecord(owner: try DomainName("web.skydns.local"), type: .srv, ttl: 60, rdata: rdata)
            let fits = answer.append(.answer, record)
            #expect(fits)
            return answer.finish()
        }
        #expect(places == ["i1.web.skydns.local.:8000"])
    }
}
