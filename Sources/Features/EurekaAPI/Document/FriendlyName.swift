import Basics
import XML

/// Converts field names to XML element names as XStream does, which Netflix's server and clients use. `_` becomes `__`,
/// `$` becomes `_-`, and any other invalid character becomes `_.` and four hex digits per UTF-16 code unit.
enum FriendlyName {
    static func encode(_ name: String) -> String {
        if !name.isEmpty, name.utf8.allSatisfy({ ($0 | 0x20) &- UInt8(ascii: "a") < 26 }) { return name }
        var text = ""
        for scalar in name.unicodeScalars {
            switch scalar {
            case "_": text += "__"
            case "$": text += "_-"
            case _ where scalar.isASCII:
                let byte = UInt8(truncatingIfNeeded: scalar.value)
                // A colon would be read as a namespace separator.
                if scalar != ":", XMLText.isInName(byte, isFirst: text.isEmpty) {
                    text.unicodeScalars.append(scalar)
                } else {
                    text += escape(UInt16(byte))
                }
            default: for unit in String(scalar).utf16 { text += escape(unit) }
            }
        }
        // A JSON key may be empty, but an element name may not.
        return text.isEmpty ? "_" : text
    }

    private static func escape(_ unit: UInt16) -> String {
        "_." + HexText.lower([UInt8(truncatingIfNeeded: unit >> 8), UInt8(truncatingIfNeeded: unit)])
    }

    /// Decodes an element name. A `_` that starts no escape is literal, since other writers do not escape it.
    static func decode(_ name: String) -> String {
        guard name.utf8.contains(UInt8(ascii: "_")) else { return name }
        let units = Array(name.utf16)
        var text: [UInt16] = []
        var index = 0
        while index < units.count {
            let next = index + 1 < units.count ? units[index + 1] : 0
            // 0x5f is `_`, 0x2d is `-`, 0x2e is `.` and 0x24 is `$`.
            switch (units[index], next) {
            case (0x5f, 0x5f):
                text.append(0x5f)
                index += 2
            case (0x5f, 0x2d):
                text.append(0x24)
                index += 2
            case (0x5f, 0x2e):
                if let unit = hex(units[(index + 2)...].prefix(4)) {
                    text.append(unit)
                    index += 6
                } else {
                    text.append(0x5f)
                    index += 1
                }
            default:
                text.append(units[index])
                index += 1
            }
        }
        return String(decoding: text, as: UTF16.self)
    }

    private static func hex(_ units: some Collection<UInt16>) -> UInt16? {
        guard units.count == 4 else { return nil }
        var value: UInt16 = 0
        for unit in units {
            guard let byte = UInt8(exactly: unit), let digit = HexText.value(byte) else { return nil }
            value = value << 4 | UInt16(digit)
        }
        return value
    }
}
