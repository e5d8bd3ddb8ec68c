/// Writes msgpack exactly as go-msgpack does by default ("old spec"): strings and bytes share one family, and integers
/// use their shortest form. Write fields sorted by name, as Go does.
struct MessagePackWriter {
    private(set) var bytes: [UInt8]

    init(type: UInt8? = nil) { bytes = type.map { [$0] } ?? [] }

    private mutating func bigEndian(_ value: UInt64, byteCount: Int) {
        for index in (0..<byteCount).reversed() { bytes.append(UInt8(truncatingIfNeeded: value >> UInt64(index * 8))) }
    }

    /// Writes the header of a string, array or map. A count up to `maxShortCount` is combined with the tag `short`. A
    /// larger one follows `tag16` as 16 bits, or the next tag as 32 bits.
    private mutating func head(_ count: Int, short: UInt8, maxShortCount: Int, tag16: UInt8) {
        if count <= maxShortCount {
            bytes.append(short | UInt8(count))
        } else if count <= 0xffff {
            bytes.append(tag16)
            bigEndian(UInt64(count), byteCount: 2)
        } else {
            bytes.append(tag16 + 1)
            bigEndian(UInt64(count), byteCount: 4)
        }
    }

    mutating func map(_ count: Int) { head(count, short: 0x80, maxShortCount: 15, tag16: 0xde) }
    mutating func array(_ count: Int) { head(count, short: 0x90, maxShortCount: 15, tag16: 0xdc) }
    mutating func null() { bytes.append(0xc0) }
    mutating func bool(_ value: Bool) { bytes.append(value ? 0xc3 : 0xc2) }

    mutating func text(_ content: some Collection<UInt8>) {
        head(content.count, short: 0xa0, maxShortCount: 31, tag16: 0xda)
        bytes += content
    }

    mutating func number(_ value: UInt64) {
        switch value {
        case 0...0x7f: bytes.append(UInt8(value))
        case 0...0xff:
            bytes.append(0xcc)
            bigEndian(value, byteCount: 1)
        case 0...0xffff:
            bytes.append(0xcd)
            bigEndian(value, byteCount: 2)
        case 0...0xffff_ffff:
            bytes.append(0xce)
            bigEndian(value, byteCount: 4)
        default:
            bytes.append(0xcf)
            bigEndian(value, byteCount: 8)
        }
    }

    mutating func raw(_ content: some Sequence<UInt8>) { bytes += content }

    // MARK: Fields

    mutating func key(_ field: Field) { text(Field.encodedNames[Int(field.rawValue)]) }

    mutating func field(_ field: Field, text content: some Collection<UInt8>) {
        key(field)
        text(content)
    }

    /// Writes nil and an empty value differently, as Go does.
    mutating func field(_ field: Field, bytes content: [UInt8]?) {
        key(field)
        if let content { text(content) } else { null() }
    }

    mutating func field(_ field: Field, number value: some UnsignedInteger) {
        key(field)
        number(UInt64(value))
    }

    mutating func field(_ field: Field, bool value: Bool) {
        key(field)
        bool(value)
    }
}
