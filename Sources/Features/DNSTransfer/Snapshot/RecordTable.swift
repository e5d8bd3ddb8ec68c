/// The records of a zone, sorted by `PackedName.key` and packed into immutable chunks.
///
/// An update replaces only the chunks whose content changes, so a copy made before it shares all the others.
struct RecordTable: Sendable {
    /// A run of consecutive names. It is never empty.
    ///
    /// It is compressed because an instance's ID and its service occur about six times for each of its tags.
    final class Chunk: Sendable {
        /// Each name after its length.
        private let bytes: CompressedBytes
        let firstKey: [UInt8]
        let recordCount: Int
        let digest: UInt64

        private static let lengthSize: Int = 4

        fileprivate init(_ names: ArraySlice<PackedName>) {
            var bytes: [UInt8] = []
            bytes.reserveCapacity(names.reduce(0) { $0 + Self.lengthSize + $1.bytes.count })
            for name in names {
                for index in (0..<Self.lengthSize).reversed() {
                    bytes.append(UInt8(truncatingIfNeeded: name.bytes.count >> (8 * index)))
                }
                bytes.append(contentsOf: name.bytes)
            }
            self.bytes = CompressedBytes(bytes)
            firstKey = Array(names[names.startIndex].key)
            recordCount = names.reduce(0) { $0 + $1.recordCount }
            digest = names.reduce(0) { $0 &+ $1.digest }
        }

        func unpack() -> [PackedName] {
            let bytes: [UInt8] = bytes.decompressed()
            var (names, end): ([PackedName], Int) = ([], 0)
            while end < bytes.count {
                let start: Int = end + Self.lengthSize
                end = start + bytes[end..<start].reduce(0) { $0 << 8 | Int($1) }
                names.append(PackedName(bytes: bytes[start..<end]))
            }
            return names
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
    mutating func update(_ keys: some RandomAccessCollection<[UInt8]>, records: ([UInt8]) -> PackedName?) {
        guard !keys.isEmpty else { return }
        var builder = ChunkBuilder()
        var rest = keys[...]
        var first: [UInt8]? = rest.first
        for index in 0..<max(1, chunks.count) {
            let chunk = chunks.isEmpty ? nil : chunks[index]
            let next = index + 1 < chunks.count ? chunks[index + 1].firstKey : nil
            let start = rest.startIndex
            while let key = first, next.map(key.lexicographicallyPrecedes) ?? true {
                rest.removeFirst()
                first = rest.first
            }
            builder.merge(chunk, keys[start..<rest.startIndex], records)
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
            if chunks[middle].firstKey.lexicographicallyPrecedes(prefix) { low = middle } else { high = middle }
        }
        for chunk in chunks[low...] {
            for name in chunk.unpack() {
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
        var (old, new) = (Cursor(earlier), Cursor(self))
        while !old.chunks.isEmpty || !new.chunks.isEmpty {
            if old.position == 0, new.position == 0, old.chunks.first === new.chunks.first {
                old.skipChunk()
                new.skipChunk()
                continue
            }
            var (before, after) = (old.peek(), new.peek())
            if let left = before?.key, let right = after?.key, left != right {
                if left.lexicographicallyPrecedes(right) { after = nil } else { before = nil }
            }
            if before != nil { old.advance() }
            if after != nil { new.advance() }
            if before != after, !body(before, after) { return false }
        }
        return true
    }

    /// A position in a table.
    struct Cursor: Sendable {
        fileprivate private(set) var chunks: ArraySlice<Chunk>
        fileprivate private(set) var position: Int = 0
        /// The names of the first chunk, once one has been read.
        private var names: [PackedName] = []

        init(_ table: RecordTable) { chunks = table.chunks[...] }

        /// Returns the current name, or nil at the end.
        mutating func peek() -> PackedName? {
            guard let chunk = chunks.first else { return nil }
            if names.isEmpty { names = chunk.unpack() }
            return names[position]
        }

        /// Moves past the name that `peek` has returned.
        mutating func advance() {
            position += 1
            if position == names.count { skipChunk() }
        }

        fileprivate mutating func skipChunk() { (chunks, position, names) = (chunks.dropFirst(), 0, []) }
    }
}

/// Builds the chunks of an updated table from the old chunks and the changed names.
private struct ChunkBuilder {
    /// The usual size of a chunk in bytes, before compression. One is split at twice this size, and merged with the
    /// next below a quarter.
    private static let chunkSize = 16_384

    private var chunks: [RecordTable.Chunk] = []
    /// The names that are not in a chunk yet.
    private var pending: [PackedName] = []
    private var pendingSize = 0

    /// Adds the names of an old chunk, with the new records of those `keys` that belong into it.
    mutating func merge(
        _ chunk: RecordTable.Chunk?, _ keys: some Collection<[UInt8]>, _ records: ([UInt8]) -> PackedName?
    ) {
        let names: [PackedName] = keys.isEmpty && pending.isEmpty ? [] : chunk?.unpack() ?? []
        let count: Int = names.count
        // The names before `copied` have been added, and those before `position` are known to be unchanged.
        var (copied, position) = (0, 0)
        var isChanged = !pending.isEmpty
        for key in keys {
            while position < count, names[position].key.lexicographicallyPrecedes(key) { position += 1 }
            let old = position < count && names[position].key == key[...] ? names[position] : nil
            let new = records(key)
            guard new != old else { continue }
            isChanged = true
            for index in copied..<position { append(names[index]) }
            append(new)
            if old != nil { position += 1 }
            copied = position
        }
        guard isChanged else {
            if let chunk { chunks.append(chunk) }
            return
        }
        for index in copied..<count { append(names[index]) }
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
