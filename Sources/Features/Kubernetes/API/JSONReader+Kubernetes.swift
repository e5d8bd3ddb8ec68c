package import JSON

// Go encodes an empty list or map as `null`. Values of an unexpected type are skipped like unknown fields.
extension JSONReader {
    package mutating func forEachField(_ body: (String, inout JSONReader) throws(JSONError) -> Void) throws(JSONError) {
        if peek() == UInt8(ascii: "{") { try readObject(body) } else { try skipValue() }
    }

    package mutating func forEachElement(_ body: (inout JSONReader) throws(JSONError) -> Void) throws(JSONError) {
        if peek() == UInt8(ascii: "[") { try readArray(body) } else { try skipValue() }
    }

    /// Reads a string. Skips a value of any other type and returns an empty string.
    package mutating func text() throws(JSONError) -> String {
        if peek() == UInt8(ascii: "\"") { return try readString() }
        try skipValue()
        return ""
    }

    /// Reads an integer. Returns 0 for a value of any other type.
    package mutating func number() throws(JSONError) -> Int {
        try readValue().int64Value.flatMap { Int(exactly: $0) } ?? 0
    }

    /// Reads a map of strings, such as labels.
    package mutating func stringFields() throws(JSONError) -> [(name: String, value: String)] {
        var fields: [(name: String, value: String)] = []
        try forEachField { (name, reader) throws(JSONError) in fields.append((name, try reader.text())) }
        return fields
    }
}
