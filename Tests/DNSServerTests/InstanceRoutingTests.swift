import RegistryStore
import Testing

@testable import DNSServer

/// `ServedNames.routing` must agree with the responses.
@Suite struct InstanceRoutingTests {
    private let server: ViewHarness

    init() throws { server = try ViewHarness() }

    private func routing(_ service: String, in namespace: Namespace = .default) -> [InstanceRouting]? {
        ServedNames(server.view).routing(of: server.registry.instances(namespace: namespace, service: service))
    }

    @Test(arguments: ["{}", #"{"failover":true}"#, #"{"fail_open":60}"#, #"{"fail_open":60,"failover":true}"#])
    func agreesWithResponsesInEveryStateOfThreeInstances(policy: String) throws {
        try server.setPolicy("Web", policy)
        let checks = ViewHarness.Check.allCases
        for state in 0..<64 {
            for (number, priority) in [(1, 0), (2, 10), (3, 20)] {
                try server.set("Web", number, checks[state >> (2 * number - 2) & 3], priority: priority)
            }
            for withheld: Set<String> in [["i1"], []] {
                server.view.withhold([.default: withheld], in: server.registry)
                let returned = zip(1...3, try #require(routing("Web"))).filter(\.1.isReturned).map(\.0)
                #expect(try server.numbers("web") ?? [] == returned, "\(state) \(withheld)")
            }
        }
    }

    @Test func namesTheStandbysAndTheInstancesThatFailOpen() throws {
        try server.setPolicy("db", #"{"fail_open":100,"failover":true}"#)
        try server.set("db", 1, .critical)
        try server.set("db", 2, priority: 20)
        try server.set("db", 3, status: "STARTING", priority: 1)
        try server.set("db", 4, .critical, priority: 20)
        #expect(routing("db") == [.standby(priority: 10, active: 20), .returned, .omitted, .failingOpen])
    }

    @Test func comparesPrioritiesOnlyBelowOneName() throws {
        try server.setPolicy("db", #"{"failover":true}"#)
        for (path, priority) in [("east/db/a", 10), ("east/db/b", 20), ("west/db/c", 30)] {
            let value = Array(#"{"host":"10.0.0.\#(priority)","priority":\#(priority)}"#.utf8)
            let key = Array("/skydns/local/skydns/\(path)".utf8)
            _ = try server.registry.apply([.put(namespace: .default, key: key, value: .bytes(value), lease: .permanent)]
            )
        }
        #expect(try server.numbers("db.east") == [10] && server.numbers("db.west") == [30])
        #expect(routing("db") == [.returned, .standby(priority: 20, active: 10), .returned])
    }

    @Test func aNamespaceWithoutADomainHasNone() throws {
        try server.set("web", 1, in: Namespace("other"))
        #expect(routing("web", in: Namespace("other")) == nil)
    }
}
