import APISupport
import HTTPServer
import RegistryStore

/// The parts of an encoded list that the next version of the list can copy.
struct ListPieces: Sendable {
    /// A run of instances that was encoded, and compressed, independently of the rest.
    struct Piece: Sendable {
        let instanceCount: Int
        /// Changes when any of the instances does, except through a heartbeat.
        let fingerprint: Int
        /// Its location in the body.
        var range: Range<Int>
        let checksum: Gzip.Checksum
        /// When the build that encoded it finished, in monotonic milliseconds. Nil until then.
        var time: Int64?
    }

    /// The pieces by their first entry.
    var byFirstEntry: [ObjectIdentifier: Piece] = [:]
    var isCompressed: Bool = false
    /// The size of the whole list without compression.
    var textBytes: Int = 0

    /// The estimated memory of this value.
    var bytes: Int { byFirstEntry.capacity * 96 }
    /// The time of the piece that was encoded first.
    var oldestTime: Int64? { byFirstEntry.values.lazy.compactMap(\.time).min() }
}

/// Builds the list of all applications from pieces, and encodes only those that differ from the previous list.
struct ListBuilder: ~Copyable {
    /// Smaller pieces would compress worse, and larger ones take longer to encode again after a change.
    private static let instancesPerPiece: Int = 256
    /// A shorter run is merged with the next piece, so that pieces do not fragment.
    private static let minInstancesPerPiece: Int = 64
    /// Ends a piece of unusually large instances early.
    private static let maxPieceBytes: Int = 384 << 10

    private let document: ListDocument
    private var writer: DocumentWriter
    private var meter: ResponseMeter = ResponseMeter(mayCompress: false)
    private var body: [UInt8] = []
    private var checksum: Gzip.Checksum = Gzip.Checksum()
    private var pieces: ListPieces = ListPieces()

    /// Returns the list and its pieces. Like `ResponseMeter.respond`, it compresses a list that is too large otherwise,
    /// and streams one that is still too large.
    static func build(
        _ document: ListDocument, compressed: Bool, reusing previous: EncodedList?, clock: RegistryClock
    ) async throws(APIError) -> (response: HTTPResponse, pieces: ListPieces) {
        let isTooLarge: Bool = (previous?.pieces.textBytes ?? 0) > ResponseLimit.bytes / 2
        for isCompressed in compressed || isTooLarge ? [true] : [false, true] {
            var builder: ListBuilder = ListBuilder(document, isCompressed: isCompressed)
            let previous: EncodedList? = previous?.pieces.isCompressed == isCompressed ? previous : nil
            guard (try? await builder.write(reusing: previous, now: clock.monotonicMilliseconds())) != nil else {
                continue
            }
            return builder.finish(now: clock.monotonicMilliseconds())
        }
        return (try document.stream(), ListPieces())
    }

    private init(_ document: ListDocument, isCompressed: Bool) {
        self.document = document
        writer = document.makeWriter()
        pieces.isCompressed = isCompressed
    }

    private mutating func write(reusing previous: EncodedList?, now: Int64) async throws(APIError) {
        let old: [UInt8] = previous?.response.bytes ?? []
        let count: Int = document.items.count
        let cutoff: Int64 = now - ListCache.lifetimeMilliseconds(instances: count)
        body.reserveCapacity(old.count + old.count / 64)
        if pieces.isCompressed { body += Gzip.header }
        document.writeHead(into: &writer)
        try flush()
        // The instances in `start..<end` have to be encoded.
        var (start, end): (Int, Int) = (0, 0)
        while end < count {
            guard end == start || end - start >= Self.minInstancesPerPiece,
                var piece = previous?.pieces.byFirstEntry[ObjectIdentifier(document.items[end].entry)],
                piece.time ?? cutoff > cutoff, piece.instanceCount <= count - end,
                piece.fingerprint == fingerprint(end..<end + piece.instanceCount)
            else {
                end += 1
                continue
            }
            try await encode(start..<end)
            piece.range = try append(old[piece.range], piece.checksum)
            pieces.byFirstEntry[ObjectIdentifier(document.items[end].entry)] = piece
            end += piece.instanceCount
            start = end
        }
        try await encode(start..<end)
        document.writeTail(into: &writer)
        try flush()
    }

    private mutating func encode(_ range: Range<Int>) async throws(APIError) {
        var start: Int = range.lowerBound
        for index in range {
            if index == start { writer = document.makeWriter(instances: range.upperBound - start) }
            document.writeItem(at: index, into: &writer)
            let (count, remaining): (Int, Int) = (index + 1 - start, range.upperBound - index - 1)
            let isFull: Bool = count >= Self.instancesPerPiece && remaining >= Self.minInstancesPerPiece
            guard isFull || remaining == 0 || writer.size >= Self.maxPieceBytes else { continue }
            let (location, checksum) = try flush()
            if count >= Self.minInstancesPerPiece {
                pieces.byFirstEntry[ObjectIdentifier(document.items[start].entry)] = ListPieces.Piece(
                    instanceCount: count, fingerprint: fingerprint(start..<index + 1), range: location,
                    checksum: checksum)
            }
            start = index + 1
            if remaining > 0 { await Task.yield() }
        }
    }

    /// Identifies the content of a run without retaining its entries.
    private func fingerprint(_ range: Range<Int>) -> Int {
        var hasher: Hasher = Hasher()
        hasher.combine(range.lowerBound == 0)
        hasher.combine(document.items[range.lowerBound].startsApplication)
        for index in range {
            // Every change replaces the entry, but a later entry can get the address of a freed one. It then has
            // another revision or, after a side effect (`Change.isSideEffect`), another status or ID.
            let entry: Entry = document.items[index].entry
            hasher.combine(ObjectIdentifier(entry))
            hasher.combine(entry.modRevision)
            hasher.combine(entry.status)
            if let id: String = entry.derivedIdentity?.id { hasher.combine(id) }
        }
        return hasher.finalize()
    }

    /// Moves the writer's bytes to the body, and returns their location there.
    @discardableResult
    private mutating func flush() throws(APIError) -> (Range<Int>, Gzip.Checksum) {
        let text: [UInt8] = writer.takeBytes()
        let checksum: Gzip.Checksum = pieces.isCompressed ? Gzip.Checksum(of: text) : Gzip.Checksum()
        let bytes: [UInt8] = pieces.isCompressed ? Gzip.piece(text) : text
        return (try append(bytes[...], checksum), checksum)
    }

    private mutating func append(_ bytes: ArraySlice<UInt8>, _ next: Gzip.Checksum) throws(APIError) -> Range<Int> {
        let range: Range<Int> = body.count..<body.count + bytes.count
        // As in `ResponseMeter`, a list without compression may take half of the limit.
        if !pieces.isCompressed { try ResponseLimit.check(2 * range.upperBound) }
        try meter.check(range.upperBound)
        body += bytes
        if pieces.isCompressed { checksum.append(next) }
        return range
    }

    private mutating func finish(now: Int64) -> (response: HTTPResponse, pieces: ListPieces) {
        var headers: HTTPFields = [.contentType: writer.contentType]
        pieces.textBytes = pieces.isCompressed ? checksum.count : body.count
        if pieces.isCompressed {
            body += checksum.trailer
            headers[.contentEncoding] = "gzip"
        }
        for index in pieces.byFirstEntry.values.indices where pieces.byFirstEntry.values[index].time == nil {
            pieces.byFirstEntry.values[index].time = now
        }
        return (HTTPResponse(status: .ok, headers: headers, body: .bytes(body)), pieces)
    }
}
