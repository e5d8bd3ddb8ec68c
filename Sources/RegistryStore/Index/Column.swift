/// An append-only array stored in chunks. Appending never copies existing values, and at most one chunk is partly
/// unused.
struct Column<Value> {
    private static var chunkBits: Int { 10 }
    private var chunks: [[Value]] = []
    private(set) var count = 0

    var indices: Range<Int> { 0..<count }

    mutating func append(_ value: Value) {
        if count & ((1 << Self.chunkBits) - 1) == 0 {
            var chunk: [Value] = []
            chunk.reserveCapacity(1 << Self.chunkBits)
            chunks.append(chunk)
        }
        chunks[chunks.count - 1].append(value)
        count += 1
    }

    subscript(index: Int) -> Value {
        get { chunks[index >> Self.chunkBits][index & ((1 << Self.chunkBits) - 1)] }
        set { chunks[index >> Self.chunkBits][index & ((1 << Self.chunkBits) - 1)] = newValue }
    }
}

extension Column where Value: Equatable {
    /// Returns the indices that both columns have, and at which they differ. Chunks that they share are not read.
    func indices(differingFrom other: Column) -> [Int] {
        var found: [Int] = []
        for (number, (own, others)) in zip(chunks, other.chunks).enumerated() where own != others {
            for offset in 0..<min(own.count, others.count) where own[offset] != others[offset] {
                found.append(number << Self.chunkBits + offset)
            }
        }
        return found
    }
}

extension Column: Sendable where Value: Sendable {}
