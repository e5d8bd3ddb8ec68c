import Testing

@testable import DNSServer

@Suite struct EpochTests {
    /// A reader may stay in its epoch for the whole duration of a large change.
    @Test func blocksWaitForTheirReadersAtAFixedCostEach() throws {
        let epochs = Epochs()
        let reader = try #require(epochs.register())
        epochs.enter(reader)
        var retired = RetiredBlocks()
        for _ in 0..<100_000 { unsafe retired.retire(RawBlock.allocate(8).address, epochs) }
        #expect(retired.count == 100_000)
        // Each reclamation attempt advances the epoch.
        #expect(epochs.current < 20)
        epochs.leave(reader)
        retired.reclaim(epochs)
        #expect(retired.count == 0)
    }
}
