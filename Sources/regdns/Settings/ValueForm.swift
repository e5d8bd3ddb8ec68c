import Basics

/// A parser for a setting's value, with a description of valid input for error messages.
struct ValueForm<Value: Sendable>: Sendable {
    /// A noun phrase for a valid value, such as "a duration".
    let noun: String
    /// Examples of valid input, such as "30s, 1m30s or 500ms".
    let example: String
    let read: @Sendable (String) -> Value?
}

extension ValueForm where Value == String {
    static let text = ValueForm(noun: "a string", example: "any string") { $0 }
    static let claimValue = ValueForm(noun: "a claim value", example: "the exact string in the token") {
        $0.isEmpty ? nil : $0
    }
    static let path = ValueForm(noun: "a path", example: "the path of a file or directory") { $0.isEmpty ? nil : $0 }
    /// A network interface name, which Linux limits to 15 bytes.
    static let interface = ValueForm(noun: "a network interface", example: "an interface name such as eth0") { name in
        (1...15).contains(name.utf8.count) && !name.contains { $0 == "/" || $0.isWhitespace } ? name : nil
    }
    static let url = ValueForm(noun: "a URL", example: "scheme://host:port") { $0.isEmpty ? nil : $0 }

    static func choice(_ words: String...) -> ValueForm {
        let choices = words.dropLast().joined(separator: ", ") + " or " + (words.last ?? "")
        return ValueForm(noun: "a valid choice", example: choices) { words.contains($0) ? $0 : nil }
    }
}

extension ValueForm where Value == ListenChoice {
    static let listen = ValueForm(
        noun: "a listen address", example: "IP:PORT such as 127.0.0.1:5354 or [::]:53, or off",
        read: ListenChoice.parse)
}

extension ValueForm where Value == SocketEndpoint {
    static let endpoint = ValueForm(noun: "an address", example: "IP:PORT such as 10.0.0.1:7946") {
        SocketEndpoint.parse($0)
    }
}

extension ValueForm where Value == NetworkText {
    static let network = ValueForm(
        noun: "a network", example: "CIDR notation such as 10.0.0.0/8", read: NetworkText.parse)
}

extension ValueForm where Value == Duration {
    static let duration = ValueForm(
        noun: "a duration", example: "a number with a unit, such as 30s, 1m30s, 500ms or 2h", read: DurationText.parse)
}

extension ValueForm where Value == Bool {
    static let boolean = ValueForm(noun: "a boolean", example: "true or false") { text in
        switch text.lowercased() {
        case "true", "t", "yes", "on", "1": true
        case "false", "f", "no", "off", "0": false
        default: nil
        }
    }
}

extension ValueForm where Value == Int {
    static func integer(_ range: ClosedRange<Int>) -> ValueForm {
        let span =
            range.upperBound == .max
            ? "of \(range.lowerBound) or more" : "from \(range.lowerBound) to \(range.upperBound)"
        return ValueForm(noun: "a valid number", example: "an integer \(span)") { text in
            Int(text).flatMap { range.contains($0) ? $0 : nil }
        }
    }

    /// A DNS TTL in seconds, written as a number or as a duration of whole seconds.
    static let seconds = ValueForm(noun: "a number of seconds", example: "whole seconds, such as 3600 or 1h") { text in
        let limit = Int(Int32.max)
        if let number = Int(text) { return (0...limit).contains(number) ? number : nil }
        guard let duration = DurationText.parse(text), duration.components.attoseconds == 0,
            duration.components.seconds <= limit
        else { return nil }
        return Int(duration.components.seconds)
    }
}
