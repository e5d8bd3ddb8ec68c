/// An error in a DNS name, record or message, with the offset at which it was found.
public enum WireError: Error, Hashable, Sendable {
    /// The input ends before the item does.
    case truncated(offset: Int)
    /// Extra octets follow the end of the item.
    case trailingOctets(offset: Int)
    /// A label of more than 63 octets.
    case labelTooLong(offset: Int)
    /// A name of more than 255 octets in wire form.
    case nameTooLong(offset: Int)
    /// Two dots in a row, or one at the start.
    case emptyLabel(offset: Int)
    /// A backslash that is followed by neither a character nor three digits up to 255.
    case badEscape(offset: Int)
    /// A label type other than 00 and 11 (RFC 6891 §5 retired 01).
    case reservedLabelType(offset: Int)
    /// A compression pointer that is not allowed here or does not point backwards.
    case badPointer(offset: Int)
    /// A name in a message that is truncated, is too long, or has an invalid compression pointer.
    case badName(offset: Int)
    /// RDATA that is not valid for its type.
    case badRDATA(type: RRType, offset: Int)
    /// A message of more than 65,535 octets.
    case messageTooLong(offset: Int)
}

extension WireError: CustomStringConvertible {
    /// The problem and its offset, as a phrase to embed in an error message.
    public var description: String {
        switch self {
        case .truncated(let offset): "truncated at byte \(offset)"
        case .trailingOctets(let offset): "trailing data at byte \(offset)"
        case .labelTooLong(let offset): "label longer than 63 bytes at byte \(offset)"
        case .nameTooLong(let offset): "name longer than 255 bytes at byte \(offset)"
        case .emptyLabel(let offset): "empty label at byte \(offset)"
        case .badEscape(let offset): "invalid backslash escape at byte \(offset)"
        case .reservedLabelType(let offset): "reserved label type at byte \(offset)"
        case .badPointer(let offset): "invalid compression pointer at byte \(offset)"
        case .badName(let offset): "malformed name at byte \(offset)"
        case .badRDATA(let type, let offset): "malformed \(type) RDATA at byte \(offset)"
        case .messageTooLong(let offset): "message longer than 65535 bytes at byte \(offset)"
        }
    }
}
