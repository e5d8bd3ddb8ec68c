/// HTML, written front to back.
///
/// What users wrote stays text, by construction: elements and attributes are named by cases, none of which runs a
/// script, addresses are `Link`s, and all other text is escaped.
struct HTMLWriter: Sendable {
    enum Element: String {
        case a, article, aside, body, button, code, datalist, dd, details, div, dl, dt, fieldset, footer, form, h1, h2
        case head, header, html, input, label, legend, li, link, main, meta, nav, option, p, path, pre, progress
        case script, section, select, span, strong, summary, svg, table, tbody, td, textarea, th, thead, time, title
        case tr, ul

        /// Whether it has neither content nor an end.
        fileprivate var isVoid: Bool {
            switch self {
            case .input, .link, .meta: true
            default: false
            }
        }
    }

    private(set) var bytes: [UInt8]

    /// A document, or a part of one.
    init(isDocument: Bool = false) { bytes = isDocument ? Array("<!DOCTYPE html>\n".utf8) : [] }

    mutating func add(
        _ element: Element, _ attributes: Attribute?..., content: (inout HTMLWriter) -> Void = { _ in }
    ) {
        begin(element, attributes)
        if element.isVoid { return }
        content(&self)
        bytes += "</\(element.rawValue)>".utf8
    }

    /// An element with text in it.
    mutating func add(_ element: Element, _ attributes: Attribute?..., text: String) {
        begin(element, attributes)
        escape(text)
        bytes += "</\(element.rawValue)>".utf8
    }

    mutating func text(_ text: String) { escape(text) }

    private mutating func begin(_ element: Element, _ attributes: [Attribute?]) {
        bytes += "<\(element.rawValue)".utf8
        for case let attribute? in attributes {
            bytes += " \(attribute.name)=\"".utf8
            escape(attribute.value)
            bytes.append(UInt8(ascii: "\""))
        }
        bytes.append(UInt8(ascii: ">"))
    }

    /// For text and for values in quotation marks alike.
    private mutating func escape(_ text: String) {
        for octet in text.utf8 {
            switch octet {
            case UInt8(ascii: "&"): bytes += "&amp;".utf8
            case UInt8(ascii: "<"): bytes += "&lt;".utf8
            case UInt8(ascii: ">"): bytes += "&gt;".utf8
            case UInt8(ascii: "\""): bytes += "&quot;".utf8
            case UInt8(ascii: "'"): bytes += "&#39;".utf8
            // No document may have these, not even escaped (WHATWG HTML, section 13.2.3.5).
            case 0..<0x09, 0x0b, 0x0c, 0x0e..<0x20, 0x7f: bytes += "\u{fffd}".utf8
            default: bytes.append(octet)
            }
        }
    }
}
