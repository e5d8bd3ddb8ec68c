import JSON
import RegistryStore

/// The fields of a mirrored Consul instance that a registration has no property for.
///
/// They are stored in `InstanceAttributes.extra` in the form of the Consul API's own services, with the node in
/// `NodeRecord`. `ServiceRecord` in ConsulAPI reads them, so their names must not change.
struct ConsulFields {
    let service: JSONValue
    let node: JSONValue
    /// The checks of the service and of its node.
    let checks: [JSONValue]

    /// The part of a registration's size limit that is set aside for its origin and status.
    private static let reservedBytes = 1_024
    /// The lengths of a check's output and notes to try in turn, in Unicode scalars.
    private static let textLimits = [4_096, 96, 0]

    /// Returns the JSON, with shorter check outputs if necessary. Returns nil if it does not fit even without them, so
    /// that the instance is still mirrored.
    ///
    /// - Parameter usedBytes: The size of the rest of the registration.
    func extra(besides usedBytes: Int) -> [UInt8]? {
        let available = RegistryLimits().maxRegistrationBytes - Self.reservedBytes - usedBytes
        for limit in Self.textLimits {
            let extra = json(textLimit: limit).serialized()
            if extra.count <= available { return extra }
        }
        return nil
    }

    private func json(textLimit: Int) -> JSONValue {
        func stored(ofNode: Bool) -> (String, JSONValue) {
            let selected = checks.filter { $0.text("ServiceID").isEmpty == ofNode }
            return ("Checks", .array(selected.map { Self.check($0, textLimit: textLimit) }))
        }
        let nodeFields = Self.fields(["Node", "Address", "ID", "Meta", "TaggedAddresses"], of: node)
        var fields: [(String, JSONValue)] = [("NodeAddress", node.member("Address") ?? .string(""))]
        // The Consul API searches the text for an empty `Address` that is followed by `Weights`.
        fields.append(("Address", .string(service.text("Address"))))
        fields.append(("Weights", service.member("Weights") ?? .null))
        fields += Self.fields(["EnableTagOverride", "TaggedAddresses"], of: service)
        fields.append(stored(ofNode: false))
        fields.append(("NodeRecord", .object(nodeFields + [stored(ofNode: true)])))
        return .object(fields)
    }

    /// Returns a check in the form of one from the catalog API, which regdns never probes. Its target and headers are
    /// omitted, because they can hold credentials.
    private static func check(_ check: JSONValue, textLimit: Int) -> JSONValue {
        var fields: [(String, JSONValue)] = [
            ("CheckID", .string(check.text("CheckID"))), ("Name", .string(check.text("Name"))),
            (
                "Status",
                .string(["passing", "warning"].contains(check.text("Status")) ? check.text("Status") : "critical")
            ),
            ("DeclaredType", .string(check.text("Type"))),
        ]
        for name in ["Notes", "Output"] {
            fields.append(
                (name, .string(String(String.UnicodeScalarView(check.text(name).unicodeScalars.prefix(textLimit))))))
        }
        let times = ["Interval", "Timeout"].filter { !check.text($0).isEmpty }.map {
            ($0, JSONValue.string(check.text($0)))
        }
        return .object(fields + [("Definition", .object(times))])
    }

    /// Returns the named fields that are not null.
    private static func fields(_ names: [String], of object: JSONValue) -> [(String, JSONValue)] {
        names.compactMap { name in object.member(name).flatMap { $0 == .null ? nil : (name, $0) } }
    }
}
