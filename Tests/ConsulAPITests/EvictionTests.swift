import Testing

@testable import ConsulAPI

@Suite struct EvictionTests {
    @Test func removingTheOlderHalfRetainsTheStorage() {
        var table = Dictionary(uniqueKeysWithValues: (0..<1_000).map { ("key \($0)", Int64($0)) })
        let capacity = table.capacity
        let median = table.removeOlderHalf { $0 }
        #expect(median == 500 && table.values.sorted() == Array(501..<1_000))
        #expect(table.capacity == capacity)
    }

    @Test func equalIndexesAreRemovedTogether() {
        var table: [String: Int64] = ["a": 7, "b": 7, "c": 7]
        let medians = [table.removeOlderHalf { $0 }, table.removeOlderHalf { $0 }]
        #expect(medians == [7, nil] && table.isEmpty)
    }
}
