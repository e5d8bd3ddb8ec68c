import Settings
import Testing

@testable import regdns

@Suite("Configuration file template")
struct SettingTemplateTests {
    private let lines = SettingTemplate.text(.server).split(separator: "\n").map(String.init)

    /// Returns a commented-out setting without its `#`, or nil for an explanatory line.
    private func setting(_ line: String) -> String? {
        line.hasPrefix("#") && !line.hasPrefix("# ") ? String(line.dropFirst()) : nil
    }

    private func settings(_ lines: [String]) throws -> ServeSettings {
        let file = try SettingsFile(
            path: "regdns.yaml", bytes: Array(lines.joined(separator: "\n").utf8), table: .server)
        return try ServeSettings(SettingValues(.server, flags: [:], environment: [:], file: file), hostName: "host")
    }

    @Test("The template sets nothing and lists every setting in table order")
    func complete() {
        #expect(lines.allSatisfy { $0.hasPrefix("#") })
        #expect(lines.allSatisfy { $0.count <= 100 })
        let names = lines.compactMap(setting).map { String($0.prefix { $0 != ":" }) }
        #expect(names == SettingTable.server.all.map(\.name))
    }

    @Test("The settings with defaults, or all settings, can be uncommented", arguments: [false, true])
    func uncommented(all: Bool) throws {
        let chosen = lines.map { line in
            guard let text = setting(line), all || !text.hasSuffix(":") else { return line }
            return text
        }
        #expect(chosen.contains("dns: 127.0.0.1:5354"))
        #expect(try settings(chosen).warnings == settings(lines).warnings)
    }
}
