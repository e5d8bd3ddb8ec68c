import DNSWire
import RegistryStore
import Testing

@testable import DNSServer

/// Each test runs for immediate and for deferred responses.
@Suite("EDNS options and rate limits")
struct ResponseProtectionTests {
    enum Path: CaseIterable { case immediate, deferred }

    private static let small = "one.skydns.local"
    private static let large = "many.skydns.local"
    private static let clientCookie = EDNS.Option(code: .cookie, data: [1, 2, 3, 4, 5, 6, 7, 8])

    private let harness: ViewHarness

    init() throws {
        harness = try ViewHarness()
        try harness.add("one", 1)
        for number in 100..<140 { try harness.add("many", number) }
    }

    /// Returns the response and its size, or nil if it is dropped.
    private func send(
        _ query: EDNSQuery, _ path: Path, over transport: AnswerEngine.Transport = .udp,
        from client: String = "192.0.2.1"
    ) throws -> (message: Message, size: Int)? {
        let (engine, now, client) = (harness.engine, harness.time.clock.now, try IPAddress(parsing: client))
        engine.value.enter(now: now.monotonic, unixSeconds: now.unix / 1_000)
        defer { engine.value.leave() }
        let bytes =
            switch path {
            case .immediate: engine.answer(query.bytes, transport: transport, client: client).bytes
            case .deferred:
                harness.protection.finish(
                    engine.answerUnfinished(query.bytes, transport: transport, client: client).bytes, for: query.bytes,
                    transport: transport, client: client)
            }
        return bytes.isEmpty ? nil : (try Message(reading: bytes), bytes.count)
    }

    /// Returns the options of the response to a query with one option.
    private func options(
        for option: EDNS.Option, _ path: Path, over transport: AnswerEngine.Transport = .udp,
        from client: String = "192.0.2.1"
    ) throws -> [EDNS.Option] {
        try send(EDNSQuery(Self.small, options: [option]), path, over: transport, from: client)?.message.edns?.options
            ?? []
    }

    /// Sends a query 20 times, and counts the responses that are complete and those that are empty with TC.
    private func burst(
        _ query: EDNSQuery, _ path: Path, over transport: AnswerEngine.Transport = .udp,
        from client: String = "192.0.2.1"
    ) throws -> (complete: Int, truncated: Int) {
        let messages = try (0..<20).compactMap { _ in try send(query, path, over: transport, from: client)?.message }
        return (
            messages.count { !$0.flags.contains(.truncated) && !$0.answers.isEmpty },
            messages.count { $0.flags.contains(.truncated) && $0.answers.isEmpty && $0.questions.count == 1 }
        )
    }

    // MARK: Options

    @Test("A query without a question gets a cookie, and BADCOOKIE if its own is invalid", arguments: Path.allCases)
    func cookieOnly(path: Path) throws {
        let first = try #require(try send(EDNSQuery(nil, options: [Self.clientCookie]), path)).message
        let cookies = try #require(first.edns).options
        #expect(first.rcode == .noError && first.questions.isEmpty && cookies.map(\.data.count) == [24])
        #expect(try send(EDNSQuery(nil, options: cookies), path)?.message.rcode == .noError)
        let moved = try #require(try send(EDNSQuery(nil, options: cookies), path, from: "192.0.2.2")).message
        #expect(moved.rcode == .badCookie && moved.edns?.options.count == 1 && moved.edns?.options != cookies)
        #expect(harness.protection.limits.counts.invalidCookies == 1)
        #expect(try send(EDNSQuery(nil), path)?.message.rcode == .formErr)
    }

    @Test("Only the first cookie option counts, and it must be well formed", arguments: Path.allCases)
    func malformedCookie(path: Path) throws {
        let malformed = EDNS.Option(code: .cookie, data: [1, 2, 3])
        for name in [Self.small, nil] {
            #expect(
                try send(EDNSQuery(name, options: [malformed, Self.clientCookie]), path)?.message.rcode == .formErr)
            #expect(
                try send(EDNSQuery(name, options: [Self.clientCookie, malformed]), path)?.message.rcode == .noError)
        }
    }

    @Test("Options follow an extended error", arguments: Path.allCases)
    func extendedError(path: Path) throws {
        let message = try send(EDNSQuery("example.org", options: [Self.clientCookie]), path)?.message
        #expect(message?.rcode == .refused && message?.edns?.options.map(\.code) == [.extendedError, .cookie])
    }

    @Test("A response with options fits the client's size and keeps its records", arguments: Path.allCases)
    func sizeLimit(path: Path) throws {
        harness.protection.use(.init(amplificationLimit: 0, identifier: .text(String(repeating: "n", count: 40))))
        let options = [Self.clientCookie, EDNS.Option(code: .nsid, data: [])]
        for size in [0, 512, 513, 527] + Array(680...760) {
            let (message, length) = try #require(try send(EDNSQuery(Self.large, size: size, options: options), path))
            #expect(length <= max(size, 512) && message.answers.count >= 27, "\(size)")
            // The records take 686 bytes, the cookie 28 and the identifier 44.
            #expect(message.flags.contains(.truncated) == (size < 714), "\(size)")
            #expect(message.edns?.options.map(\.code) == (size < 758 ? [.cookie] : [.cookie, .nsid]), "\(size)")
        }
        let any = try #require(try send(EDNSQuery(Self.large, .any, options: options), path))
        #expect(any.size <= UDPSizes.maxAnyResponse && !any.message.answers.isEmpty)
    }

    @Test("Public clients receive only a configured identifier", arguments: Path.allCases)
    func identifier(path: Path) throws {
        let request = EDNS.Option(code: .nsid, data: [])
        #expect(try options(for: request, path, from: "10.0.0.1").map(\.data) == [Array("test".utf8)])
        #expect(try options(for: request, path).isEmpty && options(for: request, path, over: .tcp).isEmpty)
        harness.protection.use(.init(identifier: .text("ns1")))
        #expect(try options(for: request, path) == [.init(code: .nsid, data: Array("ns1".utf8))])
        harness.protection.use(.init(identifier: .off))
        #expect(try options(for: request, path, from: "10.0.0.1").isEmpty)
    }

    @Test(
        "Keepalive is for TCP and TLS, and padding for TLS and HTTPS", arguments: Path.allCases,
        [AnswerEngine.Transport.udp, .tcp, .tls, .https])
    func transports(path: Path, transport: AnswerEngine.Transport) throws {
        let keepalive = try options(for: .init(code: .tcpKeepalive, data: []), path, over: transport)
        #expect(keepalive.map(\.data) == (transport == .tcp || transport == .tls ? [[0, 100]] : []))
        for (name, blocks) in [(Self.large, 2), (Self.small, 1)] {
            let query = try EDNSQuery(name, options: [.init(code: .padding, data: [0, 0]), Self.clientCookie])
            let (message, size) = try #require(try send(query, path, over: transport))
            let padding = message.edns?.options.first { $0.code == .padding }
            #expect((size == 468 * blocks) == transport.isEncrypted)
            #expect(padding?.data.allSatisfy { $0 == 0 } == (transport.isEncrypted ? true : nil))
        }
    }

    // MARK: Limits

    @Test("The rate limit drops responses, or slips them as truncated", arguments: Path.allCases, 0...2)
    func rateLimit(path: Path, slip: Int) throws {
        harness.protection.use(.init(rateLimit: 4, slip: slip))
        let query = try EDNSQuery(Self.small)
        let (complete, slipped) = try burst(query, path, from: "127.0.0.1")
        #expect(complete == 4 && [0...0, 16...16, 7...9][slip].contains(slipped))
        #expect(harness.protection.limits.counts == .init(dropped: UInt64(16 - slipped), slipped: UInt64(slipped)))
        harness.time.advance(500)
        #expect(try burst(query, path, from: "127.0.0.1").complete == 2)
    }

    @Test("Valid cookies, streams and exempt networks are not limited", arguments: Path.allCases)
    func exemptions(path: Path) throws {
        let exempt = try #require(IPNetwork.parse("203.0.113.0/24"))
        harness.protection.use(.init(rateLimit: 4, slip: 1, exempt: [exempt], amplificationLimit: 2))
        #expect(try burst(EDNSQuery(Self.large, options: [Self.clientCookie]), path) == (2, 18))
        // A truncated response has a cookie too.
        let cookies = try options(for: Self.clientCookie, path)
        #expect(try burst(EDNSQuery(Self.large, options: cookies), path) == (20, 0))
        #expect(try burst(EDNSQuery(Self.large, options: cookies), path, from: "192.0.2.2") == (0, 20))
        #expect(try burst(EDNSQuery(Self.large), path, over: .tcp) == (20, 0))
        #expect(try burst(EDNSQuery(Self.large), path, from: "203.0.113.1") == (20, 0))
    }

    @Test("The amplification limit applies only to large responses to public clients", arguments: Path.allCases)
    func amplification(path: Path) throws {
        harness.protection.use(.init(amplificationLimit: 5))
        let query = try EDNSQuery(Self.large)
        #expect(try burst(query, path) == (5, 15))
        #expect(try send(query, path)?.size == query.bytes.count)
        #expect(try burst(EDNSQuery(Self.small), path) == (20, 0))
        #expect(try burst(query, path, from: "2001:db8::1") == (5, 15))
        for client in ["127.0.0.1", "10.1.2.3", "fd00::1"] { #expect(try burst(query, path, from: client) == (20, 0)) }
        #expect(harness.protection.limits.counts == .init(truncated: 31))
    }

    @Test("A configured secret overrides the cluster's, which overrides the random one", arguments: Path.allCases)
    func secrets(path: Path) throws {
        func isAccepted(_ cookies: [EDNS.Option]) throws -> Bool {
            try send(EDNSQuery(nil, options: cookies), path)?.message.rcode == .noError
        }
        let (old, new) = (CookieSecret.random(), CookieSecret.random())
        let random = try options(for: Self.clientCookie, path)
        harness.protection.use(clusterSecrets: [old])
        let shared = try options(for: Self.clientCookie, path)
        harness.protection.use(clusterSecrets: [new, old])
        #expect(try isAccepted(shared) && !isAccepted(random))
        harness.protection.use(.init(cookieSecrets: [new]))
        #expect(try !isAccepted(shared))
    }
}
