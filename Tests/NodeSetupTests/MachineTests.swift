import Files
import Foundation
import RegdnsTestKit
import Settings
import Testing
import YAML

@testable import NodeSetup

@Suite("The machine of a new node")
struct MachineTests {
    @Test(
        "The address is the only one that other machines can reach",
        arguments: [
            (["127.0.0.1", "::1", "10.0.0.1", "fe80::1", "169.254.0.9"], "10.0.0.1"),
            (["10.0.0.1", "2001:db8::1", "2001:db8::2"], "10.0.0.1"), (["127.0.0.1", "fd00::1"], "fd00::1"),
            (["127.0.0.1"], "127.0.0.1"), (["10.0.0.1", "10.0.0.1"], "10.0.0.1"), (["10.0.0.1", "10.1.0.1"], nil),
        ] as [([String], String?)])
    func address(interfaces: [String], expected: String?) {
        #expect((try? NodeAddress.only(among: interfaces)) == expected)
    }

    @Test("Only the listeners of the environment file are commented out")
    func environmentFile() {
        let file = EnvironmentFile(
            path: "e", text: "# REGDNS_ETCD=off\nREGDNS_DNS=\"127.0.0.1:5354\"\nRESOLVED_DNS=127.0.0.1:5354\n")
        #expect(file.variables == ["REGDNS_DNS": "127.0.0.1:5354", "RESOLVED_DNS": "127.0.0.1:5354"])
        let edited = EnvironmentFile(path: "e", text: file.withoutListeners ?? "")
        #expect(edited.variables == ["RESOLVED_DNS": "127.0.0.1:5354"])
        #expect(edited.withoutListeners == nil)
    }

    @Test("The known start of the package's configuration file is the one that is installed")
    func packagedSettings() throws {
        let path = TestFiles.tests.deletingLastPathComponent().appending(path: "packaging/regdns.yaml")
        #expect(try String(contentsOf: path, encoding: .utf8) == NodeConfiguration.packagedSettings)
    }

    @Test(
        "Any value survives the configuration file",
        arguments: [
            "", "off", "null", "~", "a b", " a", "[::1]:53", "::1", "a:", "-", "*.a", "#", "a #b", "\"\\",
            "é\u{2028}\n\t\u{1f600}",
            "https://a:b@c/?d", "{{.Name}}", "<<",
        ])
    func quoting(text: String) throws {
        let root = try YAMLReader.read(Array("a: \(YAMLText.scalar(text))\nb: \(YAMLText.list([text, text]))".utf8))
        guard case .map(let members)? = root?.content, case .list(let items) = members[1].value.content else {
            Issue.record("not a mapping with a list")
            return
        }
        #expect(items.count == 2)
        for value in [members[0].value] + items {
            #expect(!value.isNull)
            #expect([.text(text, isQuoted: true), .text(text, isQuoted: false)].contains(value.content))
        }
    }

    @Test("A rollback removes what was created, restores what was edited, and leaves the rest")
    func rollBack() throws {
        let folder = try TemporaryFolder()
        let (secret, edited) = (try folder.write("secret", "old"), try folder.write("edited", "old"))
        var transaction = FileTransaction()
        try transaction.makeDirectory(folder.path + "/a/b", mode: 0o700)
        try transaction.create(folder.path + "/a/b/c", [1], mode: 0o600, owner: nil)
        try transaction.create(secret, Array("old".utf8), mode: 0o600, owner: nil)
        try transaction.edit(edited, Array("new".utf8))
        #expect(throws: FileTransaction.Failure.self) { try transaction.create(secret, [1], mode: 0o600, owner: nil) }
        transaction.rollBack()
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted() == ["edited", "secret"])
        #expect(try [secret, edited].map { try String(contentsOfFile: $0, encoding: .utf8) } == ["old", "old"])
    }
}
