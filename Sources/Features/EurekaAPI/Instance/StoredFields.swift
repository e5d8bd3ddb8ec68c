import JSON
import RegistryStore

/// A read-only `InstanceFields` that leaves the values in the stored bytes.
struct StoredFields {
    private let fields: JSONSlice.Fields
    let isFromEurekaClient: Bool

    init(of instance: InstanceAttributes?) {
        fields = instance?.extra.flatMap { JSONSlice($0) }?.fields ?? JSONSlice.Fields()
        isFromEurekaClient = instance?.isFromEurekaClient == true
    }

    subscript(name: InstanceFields.Name) -> JSONSlice? {
        isFromEurekaClient || name.isReserved ? fields.first(named: name.rawValue) : nil
    }

    /// Returns a string field; empty if it is missing.
    func text(_ name: InstanceFields.Name) -> String { self[name]?.stringValue ?? "" }

    func number(_ name: InstanceFields.Name) -> Int64? { self[name]?.int64Value }
}
