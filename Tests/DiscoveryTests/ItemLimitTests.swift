import RegdnsTestKit
import RegistryStore
import Testing

@testable import Discovery

struct ItemLimitTests {
    @Test("The instances of a source beyond its limit are skipped and reported")
    func skipped() {
        var rules = SourceFixture.rules("a")
        rules.maxItems = 3
        var core = SourceCore(rules)
        let now = VirtualClock().registryClock.now
        core.take(.all(["first": SourceReading(items: items(["s/1", "s/2", "s/3"]))]), now: now)
        let accepted = core.wanted
        #expect(accepted?.count == 3 && core.warnings.isEmpty)
        core.take(.one("second", SourceReading(items: items(["s/4", "s/5"]))), now: now)
        #expect(core.wanted == accepted)
        #expect(core.warnings == ["skipped 2 instances over the limit of 3"])
    }
}
