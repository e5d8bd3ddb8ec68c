import Basics

/// A test string that is not valid hexadecimal.
package struct HexError: Error, CustomStringConvertible {
    let text: String

    package var description: String { "not pairs of hexadecimal digits: \(text.prefix(80))" }
}

/// Decodes pairs of hexadecimal digits, ignoring spaces.
package func bytes(hex: String) throws(HexError) -> [UInt8] {
    guard let bytes = HexText.decode(hex.utf8.filter { $0 != UInt8(ascii: " ") }) else { throw HexError(text: hex) }
    return bytes
}

package func hex(_ bytes: some Sequence<UInt8>) -> String { HexText.lower(bytes) }
