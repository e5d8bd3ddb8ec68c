import DNSWire
import RegistryStore
import Testing

@testable import DNSServer

extension DNSView {
    /// Lets the instances with these IDs fail a check on this node only.
    func withhold(_ ids: [Namespace: Set<String>], in registry: Registry) {
        let failure = CheckResult(id: "local", type: "tcp", state: .critical, output: "connection refused", since: 0)
        var results = LocalResults()
        for (namespace, ids) in ids { for id in ids { results.set([failure], of: id, in: namespace) } }
        show(results, in: registry)
    }
}

/// Instances that one node treats as critical without writing to the store.
@Suite struct WithheldInstanceTests {
    private let server: ViewHarness

    init() throws {
        server = try ViewHarness()
        for number in 1...3 { try server.set("web", number, .passing, tags: ["v1"]) }
    }

    private func withhold(_ numbers: Int...) {
        server.view.withhold([.default: Set(numbers.map { "i\($0)" })], in: server.registry)
    }

    private func expect(_ numbers: [Int]?, sourceLocation: SourceLocation = #_sourceLocation) throws {
        for name in ["web", "web.v1", "*.web", "_web._tcp"] {
            #expect(try server.numbers(name) == numbers, "\(name)", sourceLocation: sourceLocation)
        }
        #expect(server.view.invariantViolations().isEmpty, sourceLocation: sourceLocation)
    }

    @Test func eachCallReplacesTheSet() throws {
        let revision: Int64 = server.registry.revision
        try expect([1, 2, 3])
        withhold(1)
        try expect([2, 3])
        withhold(2, 3, 4)
        try expect([1])
        withhold(1, 2, 3)
        try expect(nil)
        #expect(try server.negativeTTL("web") == 5)
        server.view.withhold([Namespace("team"): ["i1"]], in: server.registry)
        try expect([1, 2, 3])
        #expect(server.registry.revision == revision)
    }

    @Test func followsTheRegistryMeanwhile() throws {
        withhold(1, 2, 3, 4)
        try server.set("web", 1, .critical, tags: ["v1"])
        try server.remove("web", 2)
        try server.set("web", 3, .passing, tags: ["v1"], host: .ipv4(0x0A00_0009))
        try server.set("web", 4, .passing, tags: ["v1"])
        try expect(nil)
        withhold()
        try expect([4, 9])
        #expect(try server.negativeTTL("i2.web") == 60)
    }

    @Test func failsOpenLikeCriticalInstances() throws {
        try server.setPolicy("web", #"{"fail_open":50}"#)
        try server.set("web", 4, .pending, tags: ["v1"])
        withhold(1)
        try expect([2, 3])
        withhold(1, 2, 4)
        try expect([1, 2, 3])
        withhold(2)
        try expect([1, 3])
        #expect(server.view.policyCounts.failingOpen == 0)
    }

    @Test func failsOver() throws {
        try server.setPolicy("web", #"{"failover":true}"#)
        try server.set("web", 4, .passing, priority: 20, tags: ["v1"])
        #expect(try server.numbers("web") == [1, 2, 3])
        withhold(1, 2, 3)
        #expect(try server.numbers("web") == [4])
    }

    @Test func staysConsistentWithConcurrentWrites() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { for round in 0..<300 { withhold(1 + round % 3) } }
            group.addTask {
                for round in 0..<300 {
                    try server.remove("web", 1 + round % 3)
                    try server.set("web", 1 + round % 3, .passing, tags: ["v1"])
                }
            }
            try await group.waitForAll()
        }
        try expect([1, 2])
        withhold()
        try expect([1, 2, 3])
    }
}
