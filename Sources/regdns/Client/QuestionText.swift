import DNSWire

/// Why a text is no question.
struct QuestionFault: Error, Sendable {
    /// `name` or `type`.
    let field: String
    let why: String
    let remedy: String
}

extension Question {
    /// A question as users write it: an address as the name stands for its reverse name. Without a type it is A, for
    /// addresses PTR.
    init(_ name: String, type: String?) throws(QuestionFault) {
        let reverse = ReverseName.of(name)
        let typeName = type ?? (reverse == nil ? "A" : "PTR")
        guard let type = RRType(name: typeName) else {
            throw QuestionFault(
                field: "type", why: "\(PlainText.quoted(typeName)) is not a valid record type",
                remedy: "use a type such as A, SRV, TXT or TYPE65")
        }
        do {
            self.init(name: try DomainName(reverse ?? name), type: type)
        } catch {
            throw QuestionFault(
                field: "name", why: "\(PlainText.quoted(name)) is not a domain name: \(error)",
                remedy: "use a name such as web.skydns.local")
        }
    }
}
