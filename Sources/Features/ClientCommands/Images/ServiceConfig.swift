import Basics
import Files
import JSON
import Settings

/// The service configuration of PhysarumSM, a peer-to-peer service manager whose registry regdns can replace. It holds
/// a service's requirements and how to build its image.
///
/// Field names are case-insensitive. Null values and unknown fields are ignored.
struct ServiceConfig: Hashable, Sendable {
    /// A file that is copied into the image.
    struct Copy: Hashable, Sendable {
        let source: String
        let destination: String
        /// The `file:line` of the entry, for error messages.
        let location: String
    }

    /// The preferred (soft) and required (hard) round-trip times in milliseconds.
    private(set) var softRTT: Int64 = 0
    private(set) var hardRTT: Int64 = 0
    private(set) var cpu: Int64 = 0
    private(set) var memory: Int64 = 0
    /// The base image.
    private(set) var base = "ubuntu:16.04"
    private(set) var copies: [Copy] = []
    /// The commands to run during the build.
    private(set) var steps: [String] = []
    /// The command that starts the service. If it is empty, the base image's command is used.
    private(set) var command = ""
    /// Whether the proxy only makes outgoing calls and does not announce the service.
    private(set) var isClient = false

    private let path: String
    private static let maxFileBytes = 1 << 20

    init(path: String) throws(UserError) {
        let text: [UInt8]
        do throws(TextFile.ReadError) {
            text = try TextFile.utf8(path, maxBytes: Self.maxFileBytes)
        } catch {
            throw UserError(what: path, why: error.why, remedy: "pass the service's JSON configuration file")
        }
        try self.init(path: path, text: text)
    }

    /// Parses the contents of a configuration file. `path` is used in error messages.
    init(path: String, text: [UInt8]) throws(UserError) {
        self.path = path
        var reader = JSONReader(text, skipsByteOrderMark: true)
        do throws(JSONError) {
            try readService(&reader, text)
            try reader.finish()
        } catch {
            let line = Self.line(at: error.offset, in: text)
            throw UserError(
                what: "\(path):\(line.number)", why: "expected \(error.expected) at \(PlainText.quoted(line.rest))",
                remedy: "correct the file")
        }
    }

    /// Returns the line number of the byte at `offset`, and the rest of that line.
    private static func line(at offset: Int, in text: [UInt8]) -> (number: Int, rest: String) {
        let number = text.prefix(offset).count { $0 == UInt8(ascii: "\n") } + 1
        let rest = text.dropFirst(offset).prefix { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }
        return (number, String(decoding: rest, as: UTF8.self))
    }

    // MARK: Reading

    private typealias Reading = (String, inout JSONReader) throws(JSONError) -> Void

    private mutating func readService(_ reader: inout JSONReader, _ text: [UInt8]) throws(JSONError) {
        try Self.object(&reader) { (name, reader) throws(JSONError) in
            if JSONText.matches(name, field: "NetworkSoftReq") {
                softRTT = try Self.rtt(&reader) ?? softRTT
            } else if JSONText.matches(name, field: "NetworkHardReq") {
                hardRTT = try Self.rtt(&reader) ?? hardRTT
            } else if JSONText.matches(name, field: "CpuReq") {
                cpu = try Self.number(&reader) ?? cpu
            } else if JSONText.matches(name, field: "MemoryReq") {
                memory = try Self.number(&reader) ?? memory
            } else if JSONText.matches(name, field: "DockerConf") {
                try readImage(&reader, text)
            } else {
                _ = try reader.readValue()
            }
        }
    }

    private mutating func readImage(_ reader: inout JSONReader, _ text: [UInt8]) throws(JSONError) {
        try Self.object(&reader) { (name, reader) throws(JSONError) in
            if JSONText.matches(name, field: "From") {
                let given = try Self.text(&reader) ?? ""
                if !given.isEmpty { base = given }
            } else if JSONText.matches(name, field: "Copy") {
                copies = []
                try Self.array(&reader) { (reader) throws(JSONError) in copies.append(try copy(&reader, text)) }
            } else if JSONText.matches(name, field: "Run") {
                steps = []
                try Self.array(&reader) { (reader) throws(JSONError) in steps.append(try Self.text(&reader) ?? "") }
            } else if JSONText.matches(name, field: "Cmd") {
                command = try Self.text(&reader) ?? command
            } else if JSONText.matches(name, field: "ProxyClientMode") {
                isClient = try Self.value(&reader, "true or false", \.boolValue) ?? isClient
            } else {
                _ = try reader.readValue()
            }
        }
    }

    private func copy(_ reader: inout JSONReader, _ text: [UInt8]) throws(JSONError) -> Copy {
        _ = reader.peek()
        let location = "\(path):\(Self.line(at: reader.offset, in: text).number)"
        let expected = "[\"FILE\", \"DESTINATION\"]"
        let pair = try Self.value(&reader, expected) { value -> [String]? in
            guard let texts = value.arrayValue?.compactMap(\.stringValue), texts.count == 2,
                value.arrayValue?.count == 2
            else { return nil }
            return texts
        }
        guard let pair else { throw JSONError(offset: reader.offset, expected: expected) }
        return Copy(source: pair[0], destination: pair[1], location: location)
    }

    private static func rtt(_ reader: inout JSONReader) throws(JSONError) -> Int64? {
        var time: Int64?
        try object(&reader) { (name, reader) throws(JSONError) in
            if JSONText.matches(name, field: "RTT") {
                time = try number(&reader) ?? time
            } else {
                _ = try reader.readValue()
            }
        }
        return time
    }

    private static func number(_ reader: inout JSONReader) throws(JSONError) -> Int64? {
        try value(&reader, "an integer", \.int64Value)
    }

    private static func text(_ reader: inout JSONReader) throws(JSONError) -> String? {
        try value(&reader, "a string", \.stringValue)
    }

    private static func object(_ reader: inout JSONReader, _ body: Reading) throws(JSONError) {
        if try !isNull(&reader) { try reader.readObject(body) }
    }

    private static func array(
        _ reader: inout JSONReader, _ body: (inout JSONReader) throws(JSONError) -> Void
    ) throws(JSONError) {
        if try !isNull(&reader) { try reader.readArray(body) }
    }

    /// Consumes the next value and returns true if it is `null`.
    private static func isNull(_ reader: inout JSONReader) throws(JSONError) -> Bool {
        guard reader.peek() == UInt8(ascii: "n") else { return false }
        _ = try reader.readValue()
        return true
    }

    /// Reads and converts one value. Returns nil for `null`.
    private static func value<Value>(
        _ reader: inout JSONReader, _ expected: String, _ convert: (JSONValue) -> Value?
    ) throws(JSONError) -> Value? {
        if try isNull(&reader) { return nil }
        let start = reader.offset
        guard let value = convert(try reader.readValue()) else { throw JSONError(offset: start, expected: expected) }
        return value
    }
}
