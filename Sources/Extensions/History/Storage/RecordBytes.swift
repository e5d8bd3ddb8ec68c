import Basics
import JSON
import RegistryStore

/// An encoded `HistoryRecord`, whose header can be read without decoding the rest.
struct RecordBytes: Sendable {
    let id: HistoryID
    let origin: UInt64
    /// See `nameHash(_:)`.
    let name: Int64
    private let body: ArraySlice<UInt8>

    /// The ID, the origin and the name, with eight bytes each, and the body's length with four.
    private static let headerBytes: Int = 28

    /// Appends a record to a chunk.
    static func append(_ record: HistoryRecord, name: Int64, to chunk: inout ByteWriter) {
        chunk.header(record.id, origin: record.dot.origin, name: name)
        chunk.withLength { body in
            body.varint(record.dot.sequence)
            body.byte(record.cause.rawValue)
            body.text(record.api)
            body.text(record.subject)
            body.text(record.client)
            body.text(record.note)
            body.state(record.before)
            body.state(record.after)
        }
    }

    func copy(to chunk: inout ByteWriter) {
        chunk.header(id, origin: origin, name: name)
        chunk.withLength { $0.raw(Array(body)) }
    }

    /// Returns the records of a chunk, up to the first that is cut off.
    static func split(_ chunk: [UInt8]) -> [RecordBytes] {
        var records: [RecordBytes] = []
        var start: Int = 0
        func number(at offset: Int, bytes: Int = 8) -> UInt64 {
            var value: UInt64 = 0
            for index in 0..<bytes { value |= UInt64(chunk[start + offset + index]) << UInt64(8 * index) }
            return value
        }
        while chunk.count - start >= headerBytes {
            let end: Int = start + headerBytes + Int(number(at: 24, bytes: 4))
            guard end <= chunk.count, number(at: 0) <= HistoryID.max.number else { break }
            records.append(
                RecordBytes(
                    id: HistoryID(number: Int64(number(at: 0))), origin: number(at: 8),
                    name: Int64(bitPattern: number(at: 16)), body: chunk[start + headerBytes..<end]))
            start = end
        }
        return records
    }

    var byteCount: Int { Self.headerBytes + body.count }

    /// Nil if the bytes are malformed. Fields that a later release appends are ignored.
    var record: HistoryRecord? { try? decode() }

    private func decode() throws(ByteError) -> HistoryRecord? {
        var reader = ByteReader(Array(body))
        let dot = Dot(origin: origin, sequence: try reader.varint())
        let cause: HistoryRecord.Cause = HistoryRecord.Cause(rawValue: try reader.byte()) ?? .server
        let (api, subject, client, note) = try (reader.text(), reader.text(), reader.text(), reader.text())
        var record = try HistoryRecord(id: id, dot: dot, cause: cause, before: reader.state(), after: reader.state())
        record?.api = api
        record?.subject = subject
        record?.client = client
        record?.note = note
        return record
    }

    /// Returns the number under which a `RecordedState.indexedName` is indexed. Like DNS, it ignores case.
    static func nameHash(_ name: String) -> Int64 { Int64(bitPattern: FNV1a(name.foldedCase.utf8).value) }
}

extension ByteWriter {
    fileprivate mutating func header(_ id: HistoryID, origin: UInt64, name: Int64) {
        fixed64(UInt64(bitPattern: id.number))
        fixed64(origin)
        fixed64(UInt64(bitPattern: name))
    }

    /// Writes whether an optional field follows, and returns it.
    private mutating func present<Value>(_ value: Value?) -> Value? {
        byte(value == nil ? 0 : 1)
        return value
    }

    fileprivate mutating func state(_ state: RecordedState?) {
        guard let state = present(state) else { return }
        byte(state.kind.rawValue)
        string(state.key)
        if let value = present(state.registration) { registration(value, as: .row) }
        if let value = present(state.value) { string(value) }
        if let identity = present(state.derivedIdentity) {
            text(identity.service)
            text(identity.id)
            varint(identity.tags.count)
            for tag in identity.tags { text(tag) }
        }
        if let drain = present(state.overlaidDrain) { string(drain.json.serialized()) }
        if let lease = present(state.lease) {
            varint(Int(lease.milliseconds))
            byte(lease.isSuspended ? 1 : 0)
            if let id = present(lease.sharedID) { fixed64(UInt64(bitPattern: id.rawValue)) }
        }
    }
}

extension ByteReader {
    private mutating func flag() throws(ByteError) -> Bool { try byte() != 0 }

    fileprivate mutating func state() throws(ByteError) -> RecordedState? {
        guard try flag() else { return nil }
        guard let kind = RecordedState.Kind(rawValue: try byte()) else { throw malformed(.registration) }
        return try RecordedState(
            kind: kind, key: string(), registration: flag() ? registration(as: .row) : nil,
            value: flag() ? string() : nil, derivedIdentity: flag() ? identity() : nil,
            overlaidDrain: flag() ? drain() : nil, lease: flag() ? lease() : nil)
    }

    private mutating func identity() throws(ByteError) -> InstanceIdentity {
        let (service, id) = try (text(), text())
        var tags: [String] = []
        for _ in 0..<(try count()) { tags.append(try text()) }
        return InstanceIdentity(service: service, id: id, tags: tags)
    }

    private mutating func drain() throws(ByteError) -> Drain? {
        let bytes: [UInt8] = try string()
        return (try? JSONValue.parse(bytes)).flatMap { Drain($0) }
    }

    private mutating func lease() throws(ByteError) -> LeaseTerms {
        try LeaseTerms(
            milliseconds: int(.varint), isSuspended: flag(),
            sharedID: flag() ? LeaseID(Int64(bitPattern: fixed64())) : nil)
    }
}
