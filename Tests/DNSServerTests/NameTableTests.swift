import Testing

@testable import DNSServer

@Suite struct NameTableTests {
    private static func name(_ number: Int) -> [UInt8] {
        TreeName.join([Array("\(number)".utf8)], under: TreeName.root)
    }

    @Test(arguments: [600, 700, 1_000, 1_300, 1_900, 2_500])
    func replacingNamesLeavesTheTableDenseAndComplete(count: Int) throws {
        let (table, epochs) = (NameTable(seed: 1), Epochs())
        var retired = RetiredBlocks()
        for number in 0..<5 * count {
            let name = Self.name(number)
            table.insert(
                .make(name: name, hash: table.hash(name), number: UInt32(number)), table.hash(name), &retired, epochs)
            guard number >= count else { continue }
            let old = try #require(table.find(Self.name(number - count)))
            table.remove(old)
            retired.retire(old.address, epochs)
        }
        #expect(count * 100 / table.slots >= 30)
        let found = (0..<5 * count).compactMap { table.find(Self.name($0))?.number }
        #expect(found.map(Int.init) == Array(4 * count..<5 * count))
    }
}
