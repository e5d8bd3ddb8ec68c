import Testing

@testable import DNSServer

@Suite struct EpochTests {
    /// A reader may stay inside for as long as a change of many names takes.
    @Test func blocksWaitForTheirReadersAtAFixedCostEach() throws {
        let epochs = Epochs()
        let reader = try #require(epochs.register())
        epochs.enter(reader)
        var retired = RetiredBlocks()
        for _ in 0..<100_000 { unsafe retired.retire(RawBlock.allocate(8).address, epochs) }
        #expect(retired.count == 100_000)
        // Each look at all blocks begins an epoch.
        #expect(epochs.current < 20)
        epochs.leave(reader)
        retired.reclaim(epochs)
        #expect(retired.count == 0)
    }
}
