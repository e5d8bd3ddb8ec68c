/// The records of a zone, sorted by `PackedName.key` and packed into immutable chunks.
///
/// An update replaces only the chunks whose content changes, so a copy made before it shares all the others.
struct RecordTable: Sendable {
    /// A run of consecutive names. It is never empty.
    final class Chunk: Sendable {
        private let bytes: [UInt8]
        /// The end offset of each name.
        private let ends: [UInt32]
        let recordCount: Int
        let digest: UInt64

        fileprivate init(_ names: ArraySlice<PackedName>) {
            var bytes: [UInt8] = []
            bytes.reserveCapacity(names.reduce(0) { $0 + $1.bytes.count })
            ends = names.map { name in
                bytes.append(contentsOf: name.bytes)
                return UInt32(truncatingIfNeeded: bytes.count)
            }
            self.bytes = bytes
            recordCount = names.reduce(0) { $0 + $1.recordCount }
            digest = names.reduce(0) { $0 &+ $1.digest }
        }

        var count: Int { ends.count }

        subscript(index: Int) -> PackedName {
            PackedName(bytes: bytes[(index == 0 ? 0 : Int(ends[index - 1]))..<Int(ends[index])])
        }
    }

    private(set) var chunks: [Chunk] = []
    private(set) var recordCount = 0
    /// The sum of the digests of all names.
    private(set) var digest: UInt64 = 0

    /// Replaces the records of some names.
    ///
    /// - Parameters:
    ///   - keys: Their keys, sorted and distinct.
    ///   - records: Returns the new records for a key, or nil to remove the name.
    mutating func update(_ keys: [[UInt8]], records: ([UInt8]) -> PackedName?) {
        guard !keys.isEmpty else { return }
        var builder = ChunkBuilder()
        var rest = keys[...]
        for index in 0..<max(1, chunks.count) {
            let chunk = chunks.isEmpty ? nil : chunks[index]
            let next = index + 1 < chunks.count ? chunks[index + 1][0].key : nil
            let own = rest.prefix { key in next.map { key.lexicographicallyPrecedes($0) } ?? true }
            rest = rest.dropFirst(own.count)
            builder.merge(chunk, own, records)
        }
        chunks = builder.finish()
        recordCount = chunks.reduce(0) { $0 + $1.recordCount }
        digest = chunks.reduce(0) { $0 &+ $1.digest }
    }

    /// Visits the names whose keys begin with `prefix`, in order, until `body` returns false.
    func forEach(withPrefix prefix: [UInt8], _ body: (PackedName) -> Bool) {
        var (low, high) = (0, chunks.count)
        while high - low > 1 {
            let middle = (low + high) / 2
            if chunks[middle][0].key.lexicographicallyPrecedes(prefix) { low = middle } else { high = middle }
        }
        for chunk in chunks[low...] {
            for index in 0..<chunk.count {
                let name = chunk[index]
                if name.key.starts(with: prefix) {
                    guard body(name) else { return }
                } else if !name.key.lexicographicallyPrecedes(prefix) {
                    return
                }
            }
        }
    }

    /// Calls `body` with the old and new records of each name that differs. Returns false as soon as `body` does.
    func forEachChange(since earlier: RecordTable, _ body: (PackedName?, PackedName?) -> Bool) -> Bool {
        var (old, new) = (Cursor(chunks: earlier.chunks[...]), Cursor(chunks: chunks[...]))
        while !old.chunks.isEmpty || !new.chunks.isEmpty {
            if old.position == 0, new.position == 0, old.chunks.first === new.chunks.first {
                old.chunks.removeFirst()
                new.chunks.removeFirst()
                continue
            }
            var (before, after) = (old.name, new.name)
            if let left = before?.key, let right = after?.key, left != right {
                if left.lexicographicallyPrecedes(right) { after = nil } else { before = nil }
            }
            if before != nil { old.advance() }
            if after != nil { new.advance() }
            if before != after, !body(before, after) { return false }
        }
        return true
    }

    private struct Cursor {
        var chunks: ArraySlice<Chunk>
        var position = 0

        var name: PackedName? { chunks.first?[position] }

        mutating func advance() {
            position += 1
            if position == chunks.first?.count { (chunks, position) = (chunks.dropFirst(), 0) }
        }
    }
}

/// Builds the chunks of an updated table from the old chunks and the changed names.
private struct ChunkBuilder {
    /// The usual size of a chunk in bytes. One is split at twice this size, and merged with the next below a quarter.
    private static let chunkSize = 8_192

    private var chunks: [RecordTable.Chunk] = []
    /// The names that are not in a chunk yet.
    private var pending: [PackedName] = []
    private var pendingSize = 0

    /// Adds the names of an old chunk, with the new records of those `keys` that belong into it.
    mutating func merge(_ chunk: RecordTable.Chunk?, _ keys: ArraySlice<[UInt8]>, _ records: ([UInt8]) -> PackedName?) {
        let count = chunk?.count ?? 0
        // The names before `copied` have been added, and those before `position` are known to be unchanged.
        var (copied, position) = (0, 0)
        var isChanged = !pending.isEmpty
        for key in keys {
            while position < count, chunk?[position].key.lexicographicallyPrecedes(key) == true { position += 1 }
            let old = position < count && chunk?[position].key == key[...] ? chunk?[position] : nil
            let new = records(key)
            guard new != old else { continue }
            isChanged = true
            for index in copied..<position { append(chunk?[index]) }
            append(new)
            if old != nil { position += 1 }
            copied = position
        }
        guard isChanged else {
            if let chunk { chunks.append(chunk) }
            return
        }
        for index in copied..<count { append(chunk?[index]) }
        if pendingSize >= Self.chunkSize / 4 { flush(upTo: .max) }
    }

    mutating func finish() -> [RecordTable.Chunk] {
        flush(upTo: .max)
        return chunks
    }

    private mutating func append(_ name: PackedName?) {
        guard let name else { return }
        pending.append(name)
        pendingSize += name.bytes.count
        if pendingSize >= 2 * Self.chunkSize { flush(upTo: Self.chunkSize) }
    }

    /// Moves pending names into a new chunk until it has `size` bytes.
    private mutating func flush(upTo size: Int) {
        var (count, taken) = (0, 0)
        while count < pending.count, taken < size { (count, taken) = (count + 1, taken + pending[count].bytes.count) }
        guard count > 0 else { return }
        chunks.append(RecordTable.Chunk(pending[..<count]))
        pending.removeFirst(count)
        pendingSize -= taken
    }
}
