/// One element of a document.
package struct XMLElement: Equatable, Sendable {
    package var name: String
    /// The attributes in document order.
    package var attributes: [XMLAttribute]
    /// The element's own text, concatenated across its child elements.
    package var text: String
    package var children: [XMLElement]

    package init(
        _ name: String, attributes: [XMLAttribute] = [], text: String = "", children: [XMLElement] = []
    ) {
        self.name = name
        self.attributes = attributes
        self.text = text
        self.children = children
    }
}

package struct XMLAttribute: Equatable, Sendable {
    package var name: String
    package var value: String

    package init(_ name: String, _ value: String) {
        self.name = name
        self.value = value
    }
}

/// An XML syntax error or exceeded limit.
package struct XMLError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The byte offset of the error.
    package let offset: Int
    package let reason: String

    package var description: String { "at byte \(offset): \(reason)" }
}

/// Limits on a document. One that exceeds them is rejected.
package struct XMLLimits: Sendable {
    /// The maximum document size in bytes.
    package var bytes = 1 << 20
    /// The maximum nesting depth of elements.
    package var depth = 32
    package var elements = 16_384
    /// The maximum number of attributes per element.
    package var attributes = 32

    package init() {}
}
