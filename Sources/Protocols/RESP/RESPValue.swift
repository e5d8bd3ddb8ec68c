/// A RESP2 or RESP3 value from a Redis server (https://redis.io/docs/latest/develop/reference/protocol-spec/).
package enum RESPValue: Hashable, Sendable {
    case null
    /// A simple, bulk or verbatim string (without its format prefix), or a big number.
    case text([UInt8])
    case integer(Int64)
    case double(Double)
    case boolean(Bool)
    /// An error reply.
    case refusal(RESPErrorReply)
    /// An array or a set.
    case array([RESPValue])
    /// A map, as alternating keys and values.
    case map([RESPValue])
    /// An out-of-band push message.
    case push([RESPValue])

    /// The bytes of a string, or nil for other types.
    package var bytes: [UInt8]? {
        if case .text(let bytes) = self { return bytes }
        return nil
    }

    /// The string decoded as UTF-8, with U+FFFD for invalid bytes.
    package var string: String? { bytes.map { String(decoding: $0, as: UTF8.self) } }

    /// The value of an integer, or of a string that contains one.
    package var number: Int64? {
        switch self {
        case .integer(let number): number
        case .text(let bytes): Int64(String(decoding: bytes, as: UTF8.self))
        default: nil
        }
    }

    /// The elements of an array or a push.
    package var elements: [RESPValue]? {
        switch self {
        case .array(let elements), .push(let elements): elements
        default: nil
        }
    }

    /// Returns a map's value for the key `name`.
    package func member(_ name: String) -> RESPValue? {
        guard case .map(let parts) = self else { return nil }
        let index = stride(from: 0, to: parts.count - 1, by: 2).first { parts[$0].string == name }
        return index.map { parts[$0 + 1] }
    }
}

/// An error reply: a code followed by a message.
package struct RESPErrorReply: Hashable, Sendable, CustomStringConvertible {
    /// The first word, such as `WRONGPASS`. Most errors use `ERR`.
    package let code: String
    package let description: String

    package init(_ text: String) {
        code = String(text.prefix { $0 != " " })
        description = text
    }

    /// Whether the server is running but cannot serve, so that another should be tried: it is a replica or is still
    /// loading its data.
    package var meansServerCannotServe: Bool { ["READONLY", "LOADING", "MASTERDOWN"].contains(code) }
}

/// The failure of a command.
package enum RESPError: Error, Hashable, Sendable, CustomStringConvertible {
    case refused(RESPErrorReply)
    /// The command was not sent.
    case unavailable(String)
    /// The connection closed before the reply arrived, so the command may or may not have been executed.
    case lost(String)

    package var description: String {
        switch self {
        case .refused(let errorReply): errorReply.description
        case .unavailable(let reason), .lost(let reason): reason
        }
    }
}
