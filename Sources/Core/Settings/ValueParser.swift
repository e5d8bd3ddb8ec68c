import Basics
package import DNSWire

/// A parser for a setting's value, with a description of valid input for error messages.
package struct ValueParser<Value: Sendable>: Sendable {
    /// A noun phrase for a valid value, such as "a duration".
    package let noun: String
    /// Examples of valid input, such as "30s, 1m30s or 500ms".
    package let example: String
    package let read: @Sendable (String) -> Value?

    /// Explains why `read` rejects a text, if there is something more specific to report than `noun` and `example`.
    package var diagnose: @Sendable (String) -> ValueDiagnosis? = { _ in nil }

    package init(noun: String, example: String, read: @escaping @Sendable (String) -> Value?) {
        self.noun = noun
        self.example = example
        self.read = read
    }
}

/// A specific explanation of an invalid value.
package struct ValueDiagnosis: Sendable {
    /// A phrase that completes a sentence starting with the value, such as "has an invalid port".
    package let why: String
    package let remedy: String

    package init(why: String, remedy: String) {
        self.why = why
        self.remedy = remedy
    }
}

extension ValueParser where Value == String {
    package static let text = ValueParser(noun: "a string", example: "any string") { $0 }
    package static let claimValue = ValueParser(noun: "a claim value", example: "the exact string in the token") {
        $0.isEmpty ? nil : $0
    }
    package static let path = ValueParser(noun: "a path", example: "the path of a file or directory") {
        $0.isEmpty ? nil : $0
    }
    /// A network interface name, which Linux limits to 15 bytes.
    package static let interface = ValueParser(noun: "a network interface", example: "an interface name such as eth0") {
        name in
        (1...15).contains(name.utf8.count) && !name.contains { $0 == "/" || $0.isWhitespace } ? name : nil
    }
    package static let url = ValueParser(noun: "a URL", example: "scheme://host:port") { $0.isEmpty ? nil : $0 }

    package static func oneOf(_ words: String...) -> ValueParser {
        let choices = words.dropLast().joined(separator: ", ") + " or " + (words.last ?? "")
        return ValueParser(noun: "a valid choice", example: choices) { words.contains($0) ? $0 : nil }
    }
}

extension ValueParser where Value == ListenSpec {
    package static let listen = ValueParser(
        noun: "a listen address", example: "IP:PORT such as 127.0.0.1:5354 or [::]:53, or off",
        read: ListenSpec.parse)
}

extension ValueParser where Value == SocketEndpoint {
    package static let endpoint = ValueParser(noun: "an address", example: "IP:PORT such as 10.0.0.1:7946") {
        SocketEndpoint.parse($0)
    }
}

extension ValueParser where Value == IPNetwork {
    package static let network = ValueParser(
        noun: "a network", example: "CIDR notation such as 10.0.0.0/8", read: IPNetwork.parse)
}

extension ValueParser where Value == Duration {
    /// A duration in Go syntax, or a plain number of seconds.
    package static let duration = ValueParser(
        noun: "a duration", example: "seconds, or a number with a unit, such as 30s, 1m30s, 500ms or 2h"
    ) { text in
        DurationText.parse(text.allSatisfy { $0.isNumber || $0 == "." } ? text + "s" : text)
    }
}

extension ValueParser where Value == Bool {
    package static let boolean = ValueParser(noun: "a boolean", example: "true or false") { text in
        switch text.lowercased() {
        case "true", "t", "yes", "on", "1": true
        case "false", "f", "no", "off", "0": false
        default: nil
        }
    }
}

extension ValueParser where Value == Int {
    package static func integer(_ range: ClosedRange<Int>) -> ValueParser {
        let span =
            range.upperBound == .max
            ? "of \(range.lowerBound) or more" : "from \(range.lowerBound) to \(range.upperBound)"
        return ValueParser(noun: "a valid number", example: "an integer \(span)") { text in
            Int(text).flatMap { range.contains($0) ? $0 : nil }
        }
    }

    /// A DNS TTL in seconds, written as a number or as a duration of whole seconds.
    package static let seconds = ValueParser(noun: "a number of seconds", example: "whole seconds, such as 3600 or 1h")
    {
        text in
        let limit = Int(Int32.max)
        if let number = Int(text) { return (0...limit).contains(number) ? number : nil }
        guard let duration = DurationText.parse(text), duration.components.attoseconds == 0,
            duration.components.seconds <= limit
        else { return nil }
        return Int(duration.components.seconds)
    }
}
