import Basics
import DNSWire

/// The error thrown when a name and type do not form a valid DNS question.
package struct QuestionParseError: Error, Sendable {
    /// The invalid field: `name` or `type`.
    package let field: String
    package let why: String
    package let remedy: String
}

extension Question {
    /// Parses a question from user input.
    ///
    /// An IP address is converted to its reverse name. The default type is PTR for an address and A otherwise.
    package init(_ name: String, type: String?) throws(QuestionParseError) {
        let reverse = ReverseLookupName.of(name)
        let typeName = type ?? (reverse == nil ? "A" : "PTR")
        guard let type = RRType(name: typeName) else {
            throw QuestionParseError(
                field: "type", why: "\(PlainText.quoted(typeName)) is not a valid record type",
                remedy: "use a type such as A, SRV, TXT or TYPE65")
        }
        do {
            self.init(name: try DomainName(reverse ?? name), type: type)
        } catch {
            throw QuestionParseError(
                field: "name", why: "\(PlainText.quoted(name)) is not a domain name: \(error)",
                remedy: "use a name such as web.skydns.local")
        }
    }
}
