import FeatureAPI
import Testing

struct SuppliedTests {
    struct Slots {
        @Supplied var names: [String] = []
    }

    @Test func severalFeaturesMayAddBeforeTheFirstRead() {
        var slots = Slots()
        slots.names.append("a")
        slots.names += ["b"]
        #expect(slots.names == ["a", "b"])
    }

    #if DEBUG
        @Test func aChangeAfterAReadTraps() async {
            await #expect(processExitsWith: .failure) {
                var slots = Slots()
                if slots.names.isEmpty { slots.names.append("late") }
            }
        }
    #endif
}
