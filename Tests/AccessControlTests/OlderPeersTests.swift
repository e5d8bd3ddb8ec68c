import Testing

@testable import AccessControl

@Suite struct OlderPeersTests {
    @Test func anAbsentNodeCountsForTenMinutes() {
        var peers = OlderPeers(confirmationMilliseconds: 0)
        peers.observe(older: ["a"], current: ["b"], at: 0)
        peers.observe(older: [], current: ["b"], at: 600_000)
        #expect(!peers.isEmpty)
        peers.observe(older: [], current: ["b"], at: 600_001)
        #expect(peers.isEmpty)
    }

    @Test func anUpgradeCountsAtOnce() {
        var peers = OlderPeers(confirmationMilliseconds: 0)
        peers.observe(older: ["a", "b"], current: [], at: 0)
        peers.observe(older: [], current: ["a"], at: 1)
        #expect(!peers.isEmpty)
        peers.observe(older: [], current: ["a", "b"], at: 2)
        #expect(peers.isEmpty)
    }

    @Test func aNodeMustAppearOlderWithoutInterruption() {
        var peers = OlderPeers(confirmationMilliseconds: 10)
        for (now, older) in [(Int64(0), ["a"]), (9, ["a"]), (10, []), (11, ["a"]), (20, ["a"])] {
            peers.observe(older: older, current: [], at: now)
            #expect(peers.isEmpty)
        }
        peers.observe(older: ["a"], current: [], at: 21)
        #expect(!peers.isEmpty)
    }
}
