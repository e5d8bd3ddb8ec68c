import Basics
import Foundation
import GRPC
import NIOCore
import RegdnsTestKit
import RegistryStore
import Synchronization
import TLS
import Testing

@testable import HealthChecks

@Suite("Probes", .timeLimit(.minutes(2)))
struct ProbeTests {
    private func header(_ name: String, _ value: String) -> HealthCheck.Header { .init(name: name, value: value) }

    /// Returns a server configuration for `web.test`, and a network that trusts its CA.
    private func makeTLS(_ applicationProtocol: String) async throws -> (server: ServerTLS, network: ProbeNetwork) {
        func read(_ path: String) throws -> [UInt8] { Array(try Data(contentsOf: URL(fileURLWithPath: path))) }
        let authority = try await TestCA()
        let identity = try await authority.issue("web", names: "DNS:web.test")
        let material = TLSMaterial(certificate: try read(identity.certificate), key: try read(identity.key))
        var network = ProbeNetwork.loopback()
        network.trustedCAs = try read(authority.certificate)
        return (try ServerTLS(material, protocols: [applicationProtocol]), network)
    }

    @Test("A TCP probe passes if the port accepts connections")
    func tcp() async throws {
        let server = try await ProbeServer()
        let outcome = try await server.probe(server.target(.tcp))
        #expect(outcome == ProbeOutcome(.passing, "TCP connect 127.0.0.1:\(server.port): Success"))
        let refused = try await server.probe(server.target(.tcp) { $0.host = "127.0.0.2" })
        #expect(refused == ProbeOutcome(.critical, "TCP connect 127.0.0.2:\(server.port): connection refused"))
    }

    @Test("A TCP probe whose socket connects to itself fails")
    func selfConnection() async throws {
        var network = ProbeNetwork.loopback()
        network.openSocket = { _ in
            let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
            var address = sockaddr(
                sa_family: sa_family_t(AF_INET), sa_data: (0, 0, 127, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0))
            var length = socklen_t(MemoryLayout<sockaddr>.size)
            // SAFETY: `address` and `length` are live locals, and `length` is the size of `address`.
            let isConnected =
                unsafe bind(descriptor, &address, length) == 0 && getsockname(descriptor, &address, &length) == 0
                && connect(descriptor, &address, length) == 0
            #expect(isConnected)
            return .success(descriptor)
        }
        let server = try await ProbeServer()
        #expect(try await server.probe(server.target(.tcp), network: network).output.hasSuffix("connection refused"))
    }

    @Test(
        "The status decides an HTTP probe",
        arguments: [
            (204, [], .passing), (429, [], .warning), (500, [], .critical), (304, [], .critical),
            (401, [200...200, 400...403], .passing), (200, [204...204], .critical), (429, [200...299], .critical),
        ] as [(Int, [ClosedRange<Int>], ProbeOutcome.Kind)])
    func statuses(_ status: Int, _ expected: [ClosedRange<Int>], _ kind: ProbeOutcome.Kind) async throws {
        let server = try await ProbeServer { _ in ProbeServer.response(status) }
        let outcome = try await server.probe(server.target(.http) { $0.expectedStatuses = expected })
        #expect(outcome.kind == kind && outcome.cause == (kind == .critical ? .response : nil))
    }

    @Test("A request has the check's method, body and single Host header, and the output has no credentials")
    func request() async throws {
        let server = try await ProbeServer { ProbeServer.response(200, "queue 17\n\($0)") }
        let outcome = try await server.probe(
            server.target(.http) {
                ($0.method, $0.path, $0.body) = ("POST", "/health?key=sesame1", "ping")
                $0.headers = [header("host", "web.test"), header("Authorization", "Bearer sesame2")]
                $0.headers.append(header("Content-Length", "99"))
            })
        let lines = try #require(server.requests.first).lowercased().split(separator: "\r\n")
        #expect(lines.first == "post /health?key=sesame1 http/1.1" && lines.last == "ping")
        #expect(lines.filter { $0.hasPrefix("host:") } == ["host: web.test"])
        #expect(lines.contains("authorization: bearer sesame2") && lines.contains("content-length: 4"))
        #expect(outcome.output.hasPrefix("HTTP POST http://127.0.0.1:\(server.port)/health: 200 OK Output: queue 17"))
        #expect(!outcome.output.contains("sesame"))
    }

    @Test("Output is limited and printable")
    func output() async throws {
        let server = try await ProbeServer { _ in ProbeServer.response(200, String(repeating: "\u{1b}é", count: 9_000))
        }
        let output = try await server.probe(server.target(.http)).printableOutput(limit: 512)
        #expect(511...512 ~= output.utf8.count && !output.contains("\u{1b}"))
    }

    @Test(
        "A broken or silent server gives a readable output",
        arguments: [
            ("SSH-2.0\r\n\r\n", .critical, "the response is not valid HTTP"),
            ("HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\nstart", .passing, "200 OK Output: start"),
        ] as [(String, ProbeOutcome.Kind, String)])
    func broken(_ response: String, _ kind: ProbeOutcome.Kind, _ suffix: String) async throws {
        let server = try await ProbeServer { _ in response }
        let outcome = try await server.probe(server.target(.http))
        #expect(outcome.kind == kind && outcome.output.hasSuffix(suffix), "\(outcome)")
    }

    @Test("A probe times out, and its timeout is capped", arguments: [HealthCheck.Kind.http, .https, .grpc])
    func timeout(_ kind: HealthCheck.Kind) async throws {
        let server = try await ProbeServer(setup: { _ in })
        let outcome = try await server.probe(server.target(kind) { $0.timeout = .milliseconds(50) })
        #expect(outcome.kind == .timeout && outcome.cause == .silence)
        #expect(server.target(kind) { $0.timeout = .seconds(3_600_000) }.timeout == HealthCheck.maxTimeout)
    }

    @Test("A connection that closes without a response is silence", arguments: [HealthCheck.Kind.http, .https, .grpc])
    func closed(_ kind: HealthCheck.Kind) async throws {
        let server = try await ProbeServer(setup: { channel in
            channel.eventLoop.execute { channel.close(promise: nil) }
        })
        #expect(try await server.probe(server.target(kind)).cause == .silence)
    }

    @Test("A name that resolves to an address on a local container bridge is not probed for another node")
    func nameOnBridge() async throws {
        let server = try await ProbeServer()
        var target = server.target(.tcp) { $0.host = "web.test" }
        target.localBridges = [.init(address: 0xffff_7f00_0001, mask: ~0xff)]
        let outcome = try await server.probe(target, network: .loopback(resolve: { _ in ["127.0.0.1"] }))
        #expect(outcome.cause == .blocked && outcome.output.contains("on a container bridge"), "\(outcome)")
    }

    @Test(
        "Redirects are followed on the same host only",
        arguments: [
            ("ok", .passing, "200 OK"), ("http://web.test/ok", .passing, "200 OK"), ("./ok", .passing, "200 OK"),
            ("http://web.test/a/../ok", .passing, "200 OK"), ("//web.test/./ok", .passing, "200 OK"),
            ("/", .critical, "302: more than 10 redirects"), ("ftp://web.test/", .critical, "an invalid URL"),
            ("http://user:secret@web.test/ok", .critical, "an invalid URL"),
            ("http://127.0.0.2/ok", .critical, "302: redirect to another host, 127.0.0.2, is not followed"),
        ] as [(String, ProbeOutcome.Kind, String)])
    func redirects(_ location: String, _ kind: ProbeOutcome.Kind, _ suffix: String) async throws {
        let server = try await ProbeServer {
            $0.hasPrefix("GET /ok ") ? ProbeServer.response(200) : ProbeServer.response(302, location: location)
        }
        var target = server.target(.http) { $0.headers = [header("Host", "web.test")] }
        let outcome = try await server.probe(target)
        #expect(outcome.kind == kind && outcome.output.hasSuffix(suffix), "\(outcome)")
        target.check.followsRedirects = false
        #expect(try await server.probe(target).output.hasSuffix("302 Found"))
        (target.check.followsRedirects, target.check.expectedStatuses) = (true, [302...302])
        #expect(try await server.probe(target).kind == .passing)
    }

    @Test("A name is resolved and verified again for each redirect")
    func rebinding() async throws {
        let server = try await ProbeServer { _ in ProbeServer.response(302, location: "/next") }
        let connected = Mutex<[String]>([])
        let network = ProbeNetwork.loopback(
            resolve: { _ in connected.withLock { $0.isEmpty } ? ["127.0.0.1"] : ["169.254.169.254"] },
            onConnect: { address in connected.withLock { $0.append(address) } })
        let outcome = try await server.probe(server.target(.http) { $0.host = "web.test" }, network: network)
        #expect(outcome.kind == .blocked && outcome.output.hasPrefix("Not probed: web.test resolves to 169.254"))
        #expect(connected.withLock { $0 } == ["127.0.0.1"])
    }

    @Test("A probe tries the allowed addresses of a name in order")
    func addresses() async throws {
        let server = try await ProbeServer()
        let connected = Mutex<[String]>([])
        let network = ProbeNetwork.loopback(
            resolve: { _ in ["fd00:ec2::254", "10.0.0.9", "::1", "127.0.0.1"] },
            onConnect: { address in connected.withLock { $0.append(address) } })
        var target = server.target(.tcp) { $0.host = "web.test" }
        #expect(try await server.probe(target, network: network).kind == .passing)
        target.hasLocalRegistrant = false
        #expect(try await server.probe(target, network: network).kind == .blocked)
        #expect(connected.withLock { $0 } == ["::1", "127.0.0.1"])
        let blocked = try await server.probe(target, network: .loopback(resolve: { _ in ["127.0.1.1"] }))
        #expect(blocked.output.contains("register the check with that address"))
    }

    @Test("The system resolver returns both address families", arguments: ["127.0.0.1", "::1"])
    func systemResolver(_ address: String) {
        guard case .addresses(let found) = NameLookupResult.fromSystem(address) else {
            Issue.record("\(address) did not resolve")
            return
        }
        #expect(found == [ServiceHost(text: address)])
    }

    @Test("HTTPS verifies the certificate against the server name, unless verification is skipped")
    func https() async throws {
        let (tls, network) = try await makeTLS("http/1.1")
        let server = try await ProbeServer(tls: tls) { _ in ProbeServer.response(200) }
        func probe(_ network: ProbeNetwork, _ change: (inout HealthCheck) -> Void) async throws -> ProbeOutcome {
            try await server.probe(server.target(.https, change), network: network)
        }
        #expect(try await probe(network) { $0.tlsServerName = "web.test" }.kind == .passing)
        #expect(try await probe(network) { $0.headers = [header("Host", "web.test:8443")] }.kind == .passing)
        #expect(try await probe(network) { _ in }.output.contains("its certificate is not valid for 127.0.0.1"))
        #expect(try await probe(.loopback()) { $0.tlsServerName = "web.test" }.output.contains("is not trusted"))
        #expect(try await probe(network) { _ in }.cause == .response)
        #expect(try await probe(.loopback()) { $0.tlsSkipsVerification = true }.kind == .passing)
    }

    @Test("A gRPC probe calls the health service", arguments: [false, true])
    func grpc(_ usesTLS: Bool) async throws {
        let longName = String(repeating: "s", count: 200)
        var routes = GRPCRoutes()
        let handler = GRPCMethod.immediate { request, _ throws(GRPCStatus) in
            switch Array(request.readableBytesView) {
            case [], [0x0a, 0xc8, 0x01] + Array(longName.utf8): return ByteBuffer(bytes: [0x08, 1])
            case [0x0a, 2] + Array("db".utf8): return ByteBuffer(bytes: [0x08, 2])
            default: throw GRPCStatus(.notFound, "unknown service")
            }
        }
        routes.add(service: "grpc.health.v1.Health", "Check", handler)
        let grpc = GRPCServer(routes: routes, configuration: .init(), memoryBudget: MemoryBudget(limit: 1 << 24))
        let tls = usesTLS ? try await makeTLS("h2") : nil
        let server = try await ProbeServer(
            tls: tls?.server, setup: { channel in try grpc.configure(channel) { $0.close(promise: nil) } })
        func probe(_ service: String, serverName: String = "web.test") async throws -> ProbeOutcome {
            let target = server.target(.grpc) {
                ($0.grpcService, $0.grpcUsesTLS, $0.tlsServerName) = (service, usesTLS, serverName)
            }
            return try await server.probe(target, network: tls?.network ?? .loopback())
        }
        #expect(try await probe("") == ProbeOutcome(.passing, "gRPC check 127.0.0.1:\(server.port): success"))
        #expect(try await probe(longName).kind == .passing)
        #expect(try await probe("db").output.hasSuffix("/db: service is not serving (NOT_SERVING)"))
        #expect(try await probe("db").cause == .response)
        #expect(try await probe("other").output.hasSuffix("the server does not know this service"))
        #expect(try await probe("", serverName: "db.test").kind == (usesTLS ? .critical : .passing))
    }
}
