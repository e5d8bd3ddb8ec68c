import JSON
import RegistryStore
import XML

/// Converts instances between XML and Netflix's JSON form, in which `@name` is an attribute and `$` is the element's
/// text.
enum InstanceXML {
    /// Elements that are objects even when they are empty.
    private static let objectElements: Set<String> = ["dataCenterInfo", "leaseInfo", "metadata"]
    /// Elements whose keys are chosen by clients and are never treated as attributes.
    private static let mapElements: Set<String> = ["metadata"]

    /// - Parameter hasClientDefinedName: Whether a client chose the element's name, so that the name does not imply a
    ///   type.
    static func value(of element: XMLElement, hasClientDefinedName: Bool = false) -> JSONValue {
        let isObject = !hasClientDefinedName && objectElements.contains(element.name)
        guard !element.attributes.isEmpty || !element.children.isEmpty || isObject else {
            return .string(element.text)
        }
        var fields = element.attributes.map { ("@" + $0.name, JSONValue.string($0.value)) }
        let isMap = isObject && mapElements.contains(element.name)
        for child in element.children {
            fields.append((FriendlyName.decode(child.name), value(of: child, hasClientDefinedName: isMap)))
        }
        // Text between child elements is only indentation.
        if element.children.isEmpty, !isObject, !element.text.isEmpty { fields.append(("$", .string(element.text))) }
        return .object(fields)
    }

    static func write(_ name: String, _ value: JSONValue, into xml: inout XMLWriter) {
        let element = FriendlyName.encode(name)
        guard case .object(let fields) = value else { return xml.element(element, text(of: value)) }
        var attributes: [XMLAttribute] = []
        var content: [(String, JSONValue)] = []
        var inner = ""
        for field in fields {
            if let attribute = attribute(field.0, of: name), !attributes.contains(where: { $0.name == attribute }) {
                attributes.append(XMLAttribute(attribute, text(of: field.1)))
            } else if field.0 == "$", !mapElements.contains(name) {
                inner = text(of: field.1)
            } else {
                content.append(field)
            }
        }
        if content.isEmpty { return xml.element(element, inner, attributes: attributes) }
        xml.begin(element, attributes: attributes)
        for (name, value) in content { write(name, value, into: &xml) }
        xml.end()
    }

    /// Returns the attribute name for a field; nil if it is not an attribute or not a valid XML name. One invalid name
    /// would make every client reject the whole list.
    private static func attribute(_ field: String, of object: String) -> String? {
        guard field == InstanceFields.className || (field.hasPrefix("@") && !mapElements.contains(object)) else {
            return nil
        }
        let name = String(field.dropFirst())
        return FriendlyName.encode(name) == name ? name : nil
    }

    /// Converts any value to a string, for a map of strings.
    static func text(of value: JSONValue) -> String {
        switch value {
        case .string(let text), .number(let text): text
        case .bool(let flag): flag ? "true" : "false"
        case .null: ""
        case .array, .object: String(decoding: value.serialized(), as: UTF8.self)
        }
    }
}
