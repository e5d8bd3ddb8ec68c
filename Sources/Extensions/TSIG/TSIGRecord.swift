import DNSWire

/// The fields of a TSIG record (RFC 8945 §4.2).
struct TSIGRecord: Sendable {
    /// The clock difference in seconds that regdns allows for its own signatures (RFC 8945 §10).
    static let defaultFudge: UInt16 = 300
    static let timeSize = 6

    var keyName: OwnerName
    /// The lowercased name of the algorithm in wire format.
    var algorithm: [UInt8]
    /// In Unix seconds.
    var timeSigned: Int64
    var fudge = defaultFudge
    var mac: [UInt8] = []
    var originalID: UInt16
    var error: UInt16 = 0
    var otherData: [UInt8] = []

    /// The record in wire format.
    var wire: [UInt8] {
        var rdata = algorithm + timers
        rdata.appendWithLength(mac)
        rdata.append(bigEndian: Int64(originalID), size: 2)
        rdata += errorFields
        var record = keyName.wire
        record.append(bigEndian: Int64(RRType.tsig.rawValue), size: 2)
        record += Self.classAndTTL
        record.appendWithLength(rdata)
        return record
    }

    /// Whether a clock that shows `now`, in Unix seconds, is within the fudge (RFC 8945 §5.2.3).
    func isTimely(now: Int64) -> Bool { abs(now - timeSigned) <= fudge }

    /// Returns the bytes that the MAC covers (RFC 8945 §4.3).
    ///
    /// - Parameters:
    ///   - message: The message without this record.
    ///   - priorMAC: The MAC of the request, or of the previous message of a stream. Nil for a request.
    ///   - isContinuation: Whether a message of the same response precedes this one (RFC 8945 §5.3.1).
    func digestInput(message: [UInt8], priorMAC: [UInt8]?, isContinuation: Bool) -> [UInt8] {
        var input: [UInt8] = []
        input.reserveCapacity(message.count + 512)
        if let priorMAC { input.appendWithLength(priorMAC) }
        input.append(bigEndian: Int64(originalID), size: 2)
        input += message.dropFirst(2)
        if !isContinuation { input += keyName.wire + Self.classAndTTL + algorithm }
        input += timers
        if !isContinuation { input += errorFields }
        return input
    }

    /// Class ANY and a TTL of 0.
    private static let classAndTTL: [UInt8] = [0, 255, 0, 0, 0, 0]

    private var timers: [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(bigEndian: timeSigned, size: Self.timeSize)
        bytes.append(bigEndian: Int64(fudge), size: 2)
        return bytes
    }

    private var errorFields: [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(bigEndian: Int64(error), size: 2)
        bytes.appendWithLength(otherData)
        return bytes
    }
}

// MARK: Messages

extension TSIGRecord {
    /// The offset of ARCOUNT in the header.
    private static let additionalCountOffset = 10

    /// Splits a message into its TSIG record and the message as it was before signing. Returns nil if it is unsigned.
    static func split(_ message: [UInt8]) throws(TSIGError) -> (record: TSIGRecord, unsigned: [UInt8])? {
        let found: (record: MessageReader.LocatedRecord?, offset: Int, isLast: Bool)?
        do { found = try find(in: message) } catch { throw .malformed }
        guard let found else { return nil }
        guard found.isLast, let located = found.record, located.section == .additional,
            let record = TSIGRecord(located.record)
        else { throw .malformed }
        var unsigned = Array(message.prefix(found.offset))
        addToAdditionalCount(-1, in: &unsigned)
        return (record, unsigned)
    }

    /// Returns `message`, which has at least a header, with this record at its end.
    func appended(to message: [UInt8]) -> [UInt8] {
        var signed = message + wire
        Self.addToAdditionalCount(1, in: &signed)
        return signed
    }

    /// Finds the first TSIG record without parsing the RDATA of other records.
    private static func find(
        in message: [UInt8]
    ) throws(WireError) -> (record: MessageReader.LocatedRecord?, offset: Int, isLast: Bool)? {
        var reader = try MessageReader(message)
        while true {
            var before = reader
            guard let next = try reader.skipRecord() else { return nil }
            if next.type == .tsig { return (try before.nextRecord(), next.offset, try reader.skipRecord() == nil) }
        }
    }

    private static func addToAdditionalCount(_ difference: Int64, in message: inout [UInt8]) {
        let range = additionalCountOffset..<additionalCountOffset + 2
        guard message.count >= range.upperBound else { return }
        var count: [UInt8] = []
        count.append(bigEndian: message[range].bigEndianValue + difference, size: 2)
        message.replaceSubrange(range, with: count)
    }

    private init?(_ record: ResourceRecord) {
        var rest = record.rdata[...]
        func take(_ count: Int) -> ArraySlice<UInt8>? {
            guard rest.count >= count else { return nil }
            defer { rest = rest.dropFirst(count) }
            return rest.prefix(count)
        }
        func takeWithLength() -> ArraySlice<UInt8>? { take(2).flatMap { take(Int($0.bigEndianValue)) } }

        // The algorithm name is never compressed, so it ends with the first empty label.
        var nameLength = 0
        while nameLength < rest.count, rest[nameLength] != 0 { nameLength += 1 + Int(rest[nameLength]) }
        guard record.rrClass == .any, record.ttl == 0, let name = take(nameLength + 1),
            let algorithm = try? DomainName(wire: Array(name)), let time = take(Self.timeSize), let fudge = take(2),
            let mac = takeWithLength(), let id = take(2), let error = take(2), let other = takeWithLength(),
            rest.isEmpty
        else { return nil }
        self.init(
            keyName: record.owner.folded, algorithm: algorithm.folded.wire, timeSigned: time.bigEndianValue,
            fudge: UInt16(fudge.bigEndianValue), mac: Array(mac), originalID: UInt16(id.bigEndianValue),
            error: UInt16(error.bigEndianValue), otherData: Array(other))
    }
}

extension [UInt8] {
    /// Appends the `size` least significant bytes of `value`.
    mutating func append(bigEndian value: Int64, size: Int) {
        for index in (0..<size).reversed() { append(UInt8(truncatingIfNeeded: value >> (8 * index))) }
    }

    /// Appends `bytes` after their 16-bit length.
    fileprivate mutating func appendWithLength(_ bytes: [UInt8]) {
        append(bigEndian: Int64(bytes.count), size: 2)
        self += bytes
    }
}

extension ArraySlice<UInt8> {
    /// The number that these bytes, at most seven, encode.
    var bigEndianValue: Int64 { reduce(0) { $0 << 8 | Int64($1) } }
}
