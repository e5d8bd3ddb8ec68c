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

    private static let lastDirtyStart: [UInt8] = Array(#","\#(InstanceFields.Name.lastDirty.rawValue)":"#.utf8)

    /// Returns `number(.lastDirty)`, which every renewal needs. It is one of the last fields, so this scans backwards,
    /// and reads the whole document only if an escape or whitespace is in the way.
    static func lastDirty(of instance: InstanceAttributes?) -> Int64? {
        guard let extra = instance?.extra else { return nil }
        var (end, depth, isQuoted) = (extra.count - 1, 0, false)
        scan: for index in extra.indices.reversed() {
            switch extra[index] {
            case UInt8(ascii: "\\"): break scan
            case UInt8(ascii: "\""): isQuoted.toggle()
            case UInt8(ascii: "}") where !isQuoted: depth += 1
            case UInt8(ascii: "{") where !isQuoted: depth -= 1
            case UInt8(ascii: ",") where !isQuoted && depth == 1:
                let field: ArraySlice<UInt8> = extra[index..<end]
                end = index
                guard field.starts(with: lastDirtyStart) else { continue }
                if let time = Int64(String(decoding: field.dropFirst(lastDirtyStart.count), as: UTF8.self)) {
                    return time
                }
            default: break
            }
        }
        return StoredFields(of: instance).number(.lastDirty)
    }
}
