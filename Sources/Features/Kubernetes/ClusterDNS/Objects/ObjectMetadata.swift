import JSON

/// The parts of an object's metadata that affect DNS names. Names are lowercased.
struct ObjectMetadata: Sendable {
    private(set) var name = ObjectName(namespace: "", name: "")
    /// The Service that an EndpointSlice belongs to; empty if it has none.
    private(set) var serviceName = ""
    /// Whether a Service has the annotation that preceded `publishNotReadyAddresses`.
    private(set) var toleratesUnready = false

    /// Reads an object, and passes all fields other than `metadata` to `readField`.
    init(
        ofObject reader: inout JSONReader, readField: (String, inout JSONReader) throws(JSONError) -> Void
    ) throws(JSONError) {
        try reader.forEachField { (field, reader) throws(JSONError) in
            if field == "metadata" { try read(&reader) } else { try readField(field, &reader) }
        }
    }

    private mutating func read(_ reader: inout JSONReader) throws(JSONError) {
        var (namespace, name) = ("", "")
        try reader.forEachField { (field, reader) throws(JSONError) in
            switch field {
            case "name": name = try reader.text().lowercased()
            case "namespace": namespace = try reader.text().lowercased()
            case "labels": serviceName = try Self.value(of: "kubernetes.io/service-name", &reader).lowercased()
            case "annotations":
                let key = "service.alpha.kubernetes.io/tolerate-unready-endpoints"
                toleratesUnready = try Self.value(of: key, &reader) == "true"
            default: try reader.skipValue()
            }
        }
        self.name = ObjectName(namespace: namespace, name: name)
    }

    /// Reads a map of strings, and returns the value of `key`, or an empty string.
    private static func value(of key: String, _ reader: inout JSONReader) throws(JSONError) -> String {
        var value = ""
        try reader.forEachField { (field, reader) throws(JSONError) in
            if field == key { value = try reader.text() } else { try reader.skipValue() }
        }
        return value
    }
}
