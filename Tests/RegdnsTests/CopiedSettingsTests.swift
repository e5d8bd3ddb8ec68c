import Settings
import Testing

@testable import NodeSetup
@testable import regdns

@Suite("Settings that a joining node receives")
struct CopiedSettingsTests {
    @Test("Each name is that of a setting, and has one rule")
    func names() {
        let names = Array(CopiedSettings.required) + CopiedSettings.overridable + CopiedSettings.gossipKeys
        #expect(names.filter { SettingTable.server.byName[$0] == nil } == [])
        #expect(Set(names).count == names.count)
    }

    @Test("None names a directory, whose content a joining node would not receive")
    func directories() {
        #expect(SettingTable.server.all.filter { CopiedSettings.contains($0.name) && $0.placeholder == "DIR" }.isEmpty)
    }
}
