import HTTPServer
import Settings

extension ValueParser where Value == CORSPolicy.Entry {
    /// A value of `--cors`.
    static let corsOrigin = ValueParser(
        noun: "an origin", example: "SCHEME://HOST[:PORT] such as https://app.example.com, or * for every origin"
    ) { text in
        if text == "*" { return .everyOrigin }
        guard !text.contains("*") else { return nil }
        return WebOrigin(text.hasSuffix("/") ? String(text.dropLast()) : text).map { .origin($0) }
    }
}

extension ValueParser where Value == String {
    /// A value of `--allowed-hosts`.
    static let hostPattern = ValueParser(
        noun: "a host name", example: "a name without a port, such as registry.example.com, *.example.com, or *"
    ) { text in
        if text == "*" { return text }
        let name = text.trimmingPrefix("*.")
        let labels = name.dropLast(name.hasSuffix(".") ? 1 : 0).split(separator: ".", omittingEmptySubsequences: false)
        let isValid = labels.allSatisfy { label in
            !label.isEmpty && label.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
        }
        return isValid ? text : nil
    }
}
