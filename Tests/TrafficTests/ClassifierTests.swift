import DNSWire
import RegistryStore
import Testing

@testable import Traffic

@Suite("The meaning of names") struct ClassifierTests {
    @Test(
        arguments: [
            ("web.skydns.local", false, NameKind.own, "web"),
            ("db.web.skydns.local", false, .own, "web"),
            ("web.db.skydns.local", false, .own, "web"),
            ("west._site.web.skydns.local", false, .own, "web"),
            ("_grpc._tcp.db.shop.skydns.local", false, .own, "db"),
            ("wbe.skydns.local", true, .missing, "wbe"),
            ("wbe.prod.skydns.local", true, .missing, "wbe"),
            ("web.canary.skydns.local", true, .missing, "web"),
            ("_ldap._tcp.skydns.local", true, .missing, "ldap"),
            ("web.io.skydns.local", true, .searchListMiss, nil),
            ("web.example.de.skydns.local", true, .searchListMiss, nil),
            ("example.museum.skydns.local", true, .searchListMiss, nil),
            ("one.db.primary.skydns.local", true, .missing, "db"),
            ("example.com.prod.skydns.local", true, .searchListMiss, nil),
            ("db.shop.svc.cluster.local", false, .own, "db"),
            ("bd.shop.svc.cluster.local", true, .missing, "bd"),
            ("db.shop.default.svc.cluster.local", true, .searchListMiss, nil),
            ("example.com.svc.cluster.local", true, .searchListMiss, nil),
            ("example.com.cluster.local", true, .searchListMiss, nil),
            ("example.com", true, .external, nil),
        ] as [(String, Bool, NameKind, String?)])
    func meaning(name: String, isMissing: Bool, kind: NameKind, service: String?) throws {
        let fixture = try TrafficFixture()
        try fixture.register("web", id: "db", tags: ["prod", "db"])
        try fixture.register("db", id: "one")
        let meaning = NameClassifier(view: fixture.view, registry: fixture.registry)
            .meaning(of: try DomainName(name).wire, outcome: MessageFlags(rawValue: isMissing ? 0x0403 : 0x0400))
        #expect(meaning.kind == kind)
        #expect(meaning.service == service.map { ServiceID(label: Array($0.utf8), in: .default) })
    }
}
