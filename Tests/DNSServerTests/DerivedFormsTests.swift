import RegdnsTestKit
import Testing

@testable import DNSServer

struct DerivedFormsTests {
    @Test("Deriving all forms of a name at once gives the same names as deriving each")
    func agree() throws {
        var random = SeededRandom(test: "derived forms")
        let server = try ViewHarness()
        let derived: DerivedNames = server.view.read { $0.tree.derivedNames }
        let domain: [UInt8] = try #require(TreeName.make(text: "skydns.local"))
        let parts = ["a", "Web", "-", "--", "_", ".", "=true", "größe", "日本", String(repeating: "x", count: 31)]
        for _ in 0..<500 * SeededRandom.effort {
            let labels: [[UInt8]] = (0...random.below(5)).map { _ in
                TreeLabel.make((0...random.below(4)).map { _ in parts[random.below(parts.count)] }.joined())
            }
            let name: [UInt8] = TreeName.join(labels, under: domain)
            let (forms, ascii) = (derived.forms(of: name), derived.ascii(name))
            #expect(forms.plain == derived.plain(name) && forms.host == derived.host(name), "seed \(random.seed)")
            #expect(forms.ascii == ascii || forms.ascii == nil && ascii == forms.plain, "seed \(random.seed)")
        }
    }
}
