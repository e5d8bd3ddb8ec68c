import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer

@Suite struct NameFamilyTests {
    private static let id = "node-1:_nomad-task-0c7e3f52-4b1c-9d2e-7f3a-5c6d7e8f9a0b-server-web-http"
    private static let tags = ["traefik.enable=true", "traefik.rule=Host(`web.test`)", "prod", "PROD", "größe", "v2"]

    private static func remove(_ id: String, from server: ViewHarness) throws {
        try server.delete(String(decoding: server.registry.layout.primaryKey(service: "web", id: id), as: UTF8.self))
    }

    /// Returns the number of shared labels, after checking that each counts its users.
    private static func labelCount(_ server: ViewHarness) -> Int {
        server.view.read { state in
            let labels = state.tree.nodes.flatMap { NameFamily($0.published) }.filter(\.sharesLabel).map(\.sharedLabel)
            let users = Dictionary(grouping: labels, by: \.address)
            #expect(users.values.allSatisfy { $0[0].users == $0.count })
            return users.count
        }
    }

    @Test func anIDIsStoredOnceForEachOfItsForms() throws {
        let server = try ViewHarness()
        for count in 1...3 {
            try server.register("web", Self.id, host: .ipv4(0x0A00_0001), tags: Array(Self.tags.prefix(count)))
            try server.register("other", "\(count)", host: .ipv4(0x0A00_0002))
            #expect(Self.labelCount(server) == 3)
        }
        #expect(server.view.read { $0.tree.conflictBytes } == 0)
    }

    @Test(arguments: 0..<4 * SeededRandom.effort)
    func targetsResolveWhileTagsChangeAndNamesCollide(round: Int) throws {
        var random = SeededRandom(seed: UInt64(round))
        let server = try ViewHarness()
        let ids = [Self.id, Self.id + "s", "instance_number_1", "instance-number-1", "instance:number:1"]
        var known: [Int: [String]] = [:]
        for step in 0..<120 {
            let number = random.below(ids.count)
            if known[number] != nil, random.oneIn(3) {
                known[number] = nil
                try Self.remove(ids[number], from: server)
            } else {
                let tags = Self.tags.filter { _ in random.oneIn(2) }
                known[number] = tags
                try server.register("web", ids[number], host: .ipv4(0x0A00_0000 | UInt32(number)), tags: tags)
            }
            server.view.reclaim()
            let records = try server.sendQuery("web.traefik-enable-true.skydns.local", .srv, tcp: true).texts
            let targets = records.compactMap { $0.split(separator: " ").last.map(String.init) }
            let found = try targets.flatMap { try server.sendQuery($0, .a, tcp: true).answers.map { Int($0.rdata[3]) } }
            try #require(found.sorted() == known.filter { $0.value.contains(Self.tags[0]) }.keys.sorted(), "\(step)")
            try #require(server.view.invariantViolations() == [], "step \(step)")
            _ = Self.labelCount(server)
        }
        for number in known.keys { try Self.remove(ids[number], from: server) }
        #expect(server.view.read { $0.tree.conflictBytes } == 0)
        #expect(server.view.answerMemory.bytes == server.view.countedAnswerBytes)
    }
}
