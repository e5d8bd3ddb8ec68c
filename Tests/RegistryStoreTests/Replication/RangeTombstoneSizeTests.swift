import Testing

@testable import RegistryStore

struct RangeTombstoneSizeTests {
    @Test("A range delete with more than 509 bytes of bounds applies only to known keys", arguments: [509, 510])
    func longBounds(byteCount: Int) throws {
        let pair = try SyncPair()
        try pair.a.put(Array("known".utf8), "v")
        try pair.converge()
        try pair.a.put(Array("unseen".utf8), "v")
        pair.tick()
        let (lower, upper) = (Array("a".utf8), [UInt8](repeating: UInt8(ascii: "z"), count: byteCount - 1))
        try pair.b.registry.apply([.deleteRange(namespace: .default, lower: lower, upper: upper)])
        try pair.converge()
        #expect(pair.a.keys() == (byteCount > 509 ? ["unseen"] : []) && pair.b.keys() == pair.a.keys())
    }
}
