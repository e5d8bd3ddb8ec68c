import Basics
package import JSON

/// The codec of the `extra` document, which holds an API's own fields and the properties that any instance can have.
///
/// Every store and every earlier release preserves the document, so these properties need no format of their own.
/// Setting one leaves all other fields as they are. `StoredHealth` adds the health in front of them.
extension InstanceAttributes {
    /// The fields that belong to no single API, in the order in which they are stored.
    enum Property: String, CaseIterable {
        case zeroFields = "_zero"
        case locality = "_locality"
        case managedBy = "managed_by"
        case holders
        case statusOverride = "overriddenstatus"
        case lastAction = "actionType"
        case lastDirty = "lastDirtyTimestamp"

        /// Whether the field comes first, where readers find it without a search.
        var isLeading: Bool { self == .zeroFields || self == .locality }
    }

    /// The fields of the API or source that wrote the instance, such as Consul's checks.
    package var apiFields: [(String, JSONValue)] {
        get { storedFields.map(\.value).filter { Property(rawValue: $0.0) == nil } }
        set {
            let stored: JSONSlice.Fields = storedFields
            var (before, after): ([(String, JSONValue)], [(String, JSONValue)]) = ([], [])
            for property in Property.allCases {
                guard let value = stored.first(named: property.rawValue)?.value else { continue }
                let field: (String, JSONValue) = (property.rawValue, value)
                if precedesAPIFields(property) { before.append(field) } else { after.append(field) }
            }
            store(before + newValue + after)
        }
    }

    /// The SRV fields that are exactly 0.
    package internal(set) var zeroFields: [ZeroField] {
        get { self[.zeroFields]?.arrayValue?.compactMap { $0.stringValue.flatMap(ZeroField.init) } ?? [] }
        set { self[.zeroFields] = newValue.isEmpty ? nil : .array(newValue.map { .string($0.rawValue) }) }
    }

    /// The name under which `regdns apply` wrote the instance, which may be empty.
    package var managedBy: String? {
        get { self[.managedBy]?.stringValue }
        set { self[.managedBy] = newValue.map(JSONValue.string) }
    }

    /// The clients that keep the instance registered, oldest first.
    package var holders: [InstanceHolder] {
        get { self[.holders]?.arrayValue?.compactMap(InstanceHolder.init) ?? [] }
        set { self[.holders] = newValue.isEmpty ? nil : .array(newValue.map(\.json)) }
    }

    /// The status that an operator has set through the Eureka API, in place of the owner's.
    package var statusOverride: String? {
        get { self[.statusOverride]?.stringValue }
        set { self[.statusOverride] = newValue.map(JSONValue.string) }
    }

    /// Eureka's name for the type of the last change, if that was not a registration.
    package var lastAction: String? {
        get { self[.lastAction]?.stringValue }
        set { self[.lastAction] = newValue.map(JSONValue.string) }
    }

    /// When a Eureka client last changed the instance, by its own clock, in Unix milliseconds.
    package var lastDirty: Int64? {
        get { self[.lastDirty]?.int64Value }
        set { self[.lastDirty] = newValue.map { .number("\($0)") } }
    }

    subscript(property: Property) -> JSONValue? {
        get {
            guard let extra, extra.count > 2, !property.isLeading || extra[2] == UInt8(ascii: "_") else { return nil }
            return field(named: property.rawValue)
        }
        set {
            guard newValue != self[property] else { return }
            var fields: [(String, JSONValue)] = storedFields.map(\.value)
            let earlier: [String] = Property.allCases.prefix { $0 != property }.map(\.rawValue)
            let index: Int =
                fields.firstIndex { $0.0 == property.rawValue }
                ?? (precedesAPIFields(property) ? fields.prefix { earlier.contains($0.0) }.count : fields.count)
            fields.removeAll { $0.0 == property.rawValue }
            if let newValue { fields.insert((property.rawValue, newValue), at: index) }
            store(fields)
        }
    }

    /// Returns a property or one of the `apiFields`.
    package func field(named name: String) -> JSONValue? {
        // Searching is much cheaper than parsing.
        extra?.contains(text: name) == true ? storedFields.first(named: name)?.value : nil
    }

    /// All releases recognize the service of a Consul agent by its last field.
    private func precedesAPIFields(_ property: Property) -> Bool { property.isLeading || isConsulService }

    private var storedFields: JSONSlice.Fields { extra.flatMap(JSONSlice.init)?.fields ?? JSONSlice.Fields() }

    private mutating func store(_ fields: [(String, JSONValue)]) {
        self = replacing(extra: .some(fields.isEmpty ? nil : JSONValue.object(fields).serialized()))
    }
}

extension InstanceHolder {
    fileprivate init?(_ json: JSONValue) {
        guard let name = json.member("name")?.stringValue else { return nil }
        self.init(
            name: name, deadline: json.member("deadline")?.int64Value,
            isOverridden: json.member("overridden")?.boolValue ?? false)
    }

    fileprivate var json: JSONValue {
        var fields: [(String, JSONValue)] = [("name", .string(name))]
        if let deadline { fields.append(("deadline", .number("\(deadline)"))) }
        if isOverridden { fields.append(("overridden", .bool(true))) }
        return .object(fields)
    }
}
