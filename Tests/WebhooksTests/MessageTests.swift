import JSON
import Testing

@testable import Webhooks

@Suite("The messages and URLs of webhooks")
struct MessageTests {
    private func message(_ incidents: [Incident], isOpen: Bool = true) throws -> JSONValue {
        let notices = incidents.map { Notice(incident: $0, isOpen: isOpen, time: 1, outages: 1) }
        return try JSONValue.parse(Message(notices, node: "n1", time: 0).body)
    }

    @Test(
        "The text of users causes no mention and no link",
        arguments: [
            "<!channel>", "<@U123>", "@here", "<https://evil.test|click>", "[click](https://evil.test)", "evil.test",
            "`@all`", "a\n@all", "mailto:a@evil.test", "&lt;!here&gt;", "~town-square", "\u{202E}@all",
        ])
    func inertText(text: String) throws {
        let sent = try message([Incident(.serviceDown, namespace: text, name: text, detail: text)])
        let scalars = Array(sent.text("text").unicodeScalars)
        for forbidden in ["<", ">", "@a", "@h", "@U", "://", "](", ".t", "\n", "&l", "~t", "\u{202E}"] {
            #expect(!scalars.contains(Array(forbidden.unicodeScalars)), "\(forbidden)")
        }
        #expect(scalars.count { $0 == "`" } == 6)
        #expect(sent.elements("events").first?.text("service") == text)
    }

    @Test("Ordinary names and addresses are unchanged")
    func plainText() {
        #expect(ChatText.code("web_v2-1 at 10.0.0.1:80: timed out.") == "`web_v2-1 at 10.0.0.1:80: timed out.`")
    }

    @Test("A mass failure has a short text, and does not crowd out other events")
    func large() throws {
        let services = (0..<5_000).map { Incident(.serviceDown, namespace: "default", name: "s\($0)") }
        let sent = try message(services + [Incident(.nodeLost, name: "n2")])
        #expect(sent.text("text").hasPrefix("5000 services are down: `s0`, `s1`, ") && sent.text("text").count < 300)
        #expect(sent.text("text").contains("and 4990 more.\nNode `n2` has not responded"))
        #expect(sent.elements("events").count == 1_000 && sent.member("omitted")?.int64Value == 4_001)
        #expect(sent.elements("events").last?.text("node") == "n2")
    }

    @Test("The ID differs between an outage, its recovery and the next outage")
    func identity() throws {
        let ids = try [(1, true), (1, false), (2, true)].map { since, isOpen in
            try message([Incident(.serviceDown, name: "web", since: since)], isOpen: isOpen).text("id")
        }
        #expect(Set(ids).count == 3)
    }

    @Test(
        "Only the origin of a URL is shown",
        arguments: [
            ("https://chat.test/hooks/secret?token=a@b", "https://chat.test:443"),
            ("http://user:p@ss@[::1]:81/secret", "http://[::1]:81"), ("chat.test/hook", nil), ("ftp://chat.test/", nil),
            ("http://user@/hook", nil), ("http://chat.test/a b", nil), ("http://chat.test:0/", nil), ("", nil),
        ] as [(String, String?)])
    func urls(text: String, origin: String?) { #expect(Webhook(text)?.origin == origin) }
}
