import DNSWire
import RegistryStore
import Synchronization
import Testing

@testable import DNSServer

/// Resolution and caching of a domain whose records come from a `RecordProvider`.
struct ProvidedDomainTests {
    /// Serves the names directly below `domain`. Each is its own scope.
    private final class Provider: RecordProvider {
        let names = Mutex<[String: ProvidedAnswer.Content]>([:])
        let domain: String

        init(domain: String = "cluster.local") { self.domain = domain }

        func find(_ labels: [String], type: RRType) -> ProvidedAnswer {
            let top = labels.last ?? ""
            guard let content = names.withLock({ $0[top] }) else {
                return ProvidedAnswer(.missing(labelCount: 1), scope: ChangeScope(top))
            }
            return ProvidedAnswer(content, scope: ChangeScope(top))
        }

        func pointers(to address: ServiceHost) -> (targets: [OwnerName], scope: ChangeScope)? {
            let name = names.withLock { $0.first { $0.value == .records([.address(address)]) }?.key }
            return name.map { ([try? OwnerName("\($0).\(domain)")].compactMap(\.self), ChangeScope($0)) }
        }

        func explain(_ labels: [String]) -> String { "" }
    }

    private let provider = Provider()
    private let domain: ProvidedDomain
    private let server: ViewHarness

    init() throws {
        let domain = ProvidedDomain(
            try OwnerName("cluster.local"), summary: "tests", source: .kubernetes, ttl: 5, provider: provider)
        self.domain = domain
        server = try ViewHarness(responseBytes: 30_000) { $0.serve(domain) }
        set("web", .records([.address(.ipv4(1))]))
    }

    private func set(_ name: String, _ content: ProvidedAnswer.Content?) {
        provider.names.withLock { $0[name] = content }
        domain.invalidate([ChangeScope(name)])
    }

    /// Returns the RCODE, the data of the answers, and whether the response came from the cache.
    private func resolve(_ name: String, _ type: RRType = .a) throws -> String {
        let before = server.engine.value.counters.composed
        let answer = try server.sendQuery(name.hasSuffix(".") ? name : "\(name).cluster.local", type)
        let data = answer.answers.map { RecordText.format(type: $0.type, rdata: $0.rdata) }
        let origin = server.engine.value.counters.composed == before ? "cached" : "composed"
        return (["\(answer.rcode)"] + data + [origin]).joined(separator: " ")
    }

    @Test("A response is cached until its own scope changes")
    func caching() throws {
        #expect(try resolve("web") == "NOERROR 0.0.0.1 composed")
        #expect(try resolve("1.0.0.0.in-addr.arpa.", .ptr) == "NOERROR web.cluster.local. composed")
        try server.register("other", "i1", host: .ipv4(1))
        domain.invalidate((0..<3).map(ChangeScope.init).filter { $0 != ChangeScope("web") })
        #expect(try resolve("WEB") == "NOERROR 0.0.0.1 cached")
        #expect(try resolve("1.0.0.0.in-addr.arpa.", .ptr) == "NOERROR web.cluster.local. cached")
        set("web", .records([.address(.ipv4(2))]))
        #expect(try resolve("web") == "NOERROR 0.0.0.2 composed")
        #expect(try resolve("1.0.0.0.in-addr.arpa.", .ptr) == "NOERROR i1.other.skydns.local. composed")
        domain.setTTL(30, in: server.view)
        #expect(try server.sendQuery("web.cluster.local", .a).answers.map(\.ttl) == [30])
        #expect(try server.sendQuery("none.cluster.local", .a).authorities.map(\.ttl) == [30])
    }

    @Test("One denial covers all names and types below the missing name, except in other zones")
    func denials() throws {
        #expect(try resolve("example.com") == "NXDOMAIN composed")
        #expect(try resolve("www.other.com", .aaaa) == "NXDOMAIN cached")
        set("com", .records([]))
        #expect(try resolve("example.com") == "NOERROR composed")
        #expect(try resolve("a.org") == "NXDOMAIN composed")
        try server.serveZone("zone.org.cluster.local", "* A 192.0.2.1")
        #expect(try resolve("a.org") == "NXDOMAIN composed")
        #expect(try resolve("a.zone.org") == "NOERROR 192.0.2.1 composed")
    }

    @Test("In a reverse zone, the name of a provided address and its ancestors exist for all types")
    func reverseZone() throws {
        try server.serveZone("10.in-addr.arpa", "9.9.9 PTR other.test.")
        set("db", .records([.address(.ipv4(0x0a01_0203))]))
        let names = ["3.2.1", "2.1", "1", "4.2.1"]
        let codes = try names.map { try server.sendQuery("\($0).10.in-addr.arpa", .a).rcode }
        #expect(codes == [.noError, .noError, .noError, .nxDomain])
    }

    @Test("Aliases are followed in both directions, and never serve an outdated target")
    func aliases() throws {
        set("alias", .alias(try OwnerName("web.cluster.local")))
        try server.register("native", "i1", host: .name("web.cluster.local"))
        for number: UInt32 in 1...2 {
            set("web", .records([.address(.ipv4(number))]))
            for name in ["alias", "native.skydns.local."] {
                #expect(try resolve(name) == "NOERROR web.cluster.local. 0.0.0.\(number) composed")
            }
        }
    }

    @Test("Names get SERVFAIL until the provider is loaded, whatever the state of the registry is")
    func loading() throws {
        set("late", .notLoaded)
        server.view.setHasContent(false)
        server.set(.unreadSource, to: true)
        let codes = try ["late", "late", "web", "none"].map { try server.sendQuery("\($0).cluster.local", .a).rcode }
        #expect(codes == [.servFail, .servFail, .noError, .nxDomain])
    }

    @Test("Several provided domains are served, and each invalidates only its own responses")
    func severalDomains() throws {
        let other = Provider(domain: "second.test")
        let second = ProvidedDomain(try OwnerName("second.test"), summary: "tests", ttl: 5, provider: other)
        let server = try ViewHarness { for scheme in [domain, second] { $0.serve(scheme) } }
        func data(_ name: String, _ type: RRType = .a) throws -> [String] {
            try server.sendQuery(name, type).answers.map { RecordText.format(type: $0.type, rdata: $0.rdata) }
        }
        for number: UInt32 in 2...3 {
            other.names.withLock { $0["web"] = .records([.address(.ipv4(number))]) }
            second.invalidate([ChangeScope("web")])
            #expect(try data("web.second.test") == ["0.0.0.\(number)"])
            let composed = server.engine.value.counters.composed
            #expect(try data("web.cluster.local") == ["0.0.0.1"])
            #expect(server.engine.value.counters.composed == composed + (number == 2 ? 1 : 0))
            #expect(try data("\(number).0.0.0.in-addr.arpa", .ptr) == ["web.second.test."])
        }
        // The address moves to the first domain.
        other.names.withLock { $0["web"] = nil }
        second.invalidate([ChangeScope("web")])
        for name in ["web", "db"] {
            set("web", nil)
            set(name, .records([.address(.ipv4(3))]))
            #expect(try data("3.0.0.0.in-addr.arpa", .ptr) == ["\(name).cluster.local."])
        }
    }

    @Test("A full cache evicts names and stays within its limit")
    func eviction() throws {
        for number in 0..<300 { #expect(try resolve("n\(number).web") == "NOERROR 0.0.0.1 composed") }
        #expect(try resolve("n299.web") == "NOERROR 0.0.0.1 cached")
        let usage = server.view.providedCacheUsage
        #expect(usage.bytes <= 15_000 && usage.evictions > 150)
        #expect(server.view.answerMemory.bytes == server.view.countedAnswerBytes)
    }
}
