import Basics
import RegdnsTestKit
import Testing

@testable import Discovery
@testable import RegistryStore

/// `SourceCore` applies most events without visiting the other objects of the source.
struct IncrementalUpdateTests {
    @Test(
        "An event has the same result as a full listing, also with ID collisions and at the limit", arguments: [6, 99])
    func eventsMatchListings(maxItems: Int) {
        var rules = SourceFixture.rules("a")
        rules.maxItems = maxItems
        let now = VirtualClock().registryClock.now
        var random = SplitMix64(seed: 1)
        var objects: [String: SourceReading] = [:]
        var byEvents = SourceCore(rules)
        byEvents.take(.all(objects), now: now)
        var byListings = byEvents
        for _ in 0..<500 {
            let id = "o\(Int.random(in: 0..<4, using: &random))"
            let texts = (0..<Int.random(in: 0...3, using: &random)).map { _ in
                let suffix = ["", "", "-o1"][Int.random(in: 0..<3, using: &random)]
                return "s/\(Int.random(in: 0..<8, using: &random))\(suffix):\(Bool.random(using: &random))"
            }
            var object = SourceReading(items: items(texts))
            object.idSuffix = id < "o2" ? "" : "-\(id)"
            objects[id] = texts.isEmpty ? nil : object
            byEvents.take(.one(id, objects[id]), now: now)
            byListings.take(.all(objects), now: now)
            #expect(byEvents.wanted == byListings.wanted)
            #expect(byEvents.fresh == byListings.fresh)
            #expect(byEvents.warnings == byListings.warnings)
        }
    }
}
