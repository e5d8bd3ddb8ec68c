import APISupport
import JSON

/// The parameters of a `/v2/keys` request. They are validated in etcd's order, so that the error names the same
/// parameter as etcd's would.
struct KeysParameters {
    var value: [UInt8] = []
    /// The TTL in seconds, or nil if the parameter is absent or empty.
    var ttl: Int64?
    var directory = false
    var recursive = false
    var wait = false
    /// 0 if absent.
    var waitIndex: UInt64 = 0
    var stream = false
    var refresh = false
    /// The `prevExist` condition, or nil if it is absent.
    var previousExists: Bool?
    /// Empty if absent. This is unambiguous because etcd rejects an empty `prevValue`.
    var previousValue: [UInt8] = []
    /// 0 if absent.
    var previousIndex: UInt64 = 0
    var noValueOnSuccess = false
    /// regdns: the services that an imported directory was written with. A scoped token's own scope replaces them.
    var importedServices: [String]?

    /// Whether the write is conditional on the key's value or index.
    var compares: Bool { previousIndex > 0 || !previousValue.isEmpty }

    /// The maximum TTL in seconds, the same as for etcd leases. etcd v2 counts nanoseconds and overflows just above it.
    static let maxTTL: UInt64 = 9_000_000_000

    init(method: String, form: FormValues) throws(V2Error) {
        previousIndex = try Self.number("prevIndex", in: form, or: .indexNotANumber)
        waitIndex = try Self.number("waitIndex", in: form, or: .indexNotANumber)
        recursive = try Self.boolean("recursive", in: form)
        // Listings are always sorted; without `sorted` etcd promises no order.
        _ = try Self.boolean("sorted", in: form)
        wait = try Self.boolean("wait", in: form)
        directory = try Self.boolean("dir", in: form)
        // Reads always use this node's local state.
        _ = try Self.boolean("quorum", in: form)
        stream = try Self.boolean("stream", in: form)
        if wait && method != "GET" {
            throw V2Error(.invalidField, cause: "\"wait\" can only be used with GET requests")
        }
        if let compared = form["prevValue"] {
            guard !compared.isEmpty else {
                throw V2Error(.previousValueRequired, cause: "\"prevValue\" cannot be empty")
            }
            previousValue = Array(compared)
        }
        noValueOnSuccess = try Self.boolean("noValueOnSuccess", in: form)
        if let text = form["ttl"], !text.isEmpty {
            let seconds = try Self.number("ttl", in: form, or: .ttlNotANumber)
            guard seconds <= Self.maxTTL else { throw V2Error(.ttlNotANumber, cause: "invalid value for \"ttl\"") }
            ttl = Int64(seconds)
        }
        if form["prevExist"] != nil {
            previousExists = try Self.boolean("prevExist", in: form, quoted: false)
        }
        refresh = try Self.boolean("refresh", in: form, quoted: false)
        value = Array(form["value"] ?? [])
        if refresh {
            guard value.isEmpty else {
                throw V2Error(.refreshWithValue, cause: "A value was provided on a refresh")
            }
            guard ttl != nil else { throw V2Error(.refreshWithoutTTL, cause: "No TTL value set") }
        }
        if let text = form[DirectoryMarker.servicesField] {
            guard text.count <= DirectoryMarker.maxServicesBytes else {
                let size = "\(text.count) bytes, at most \(DirectoryMarker.maxServicesBytes)"
                throw V2Error(.invalidField, cause: "\"\(DirectoryMarker.servicesField)\": \(size)")
            }
            guard directory, method == "PUT", !compares,
                let services = (try? JSONValue.parse(Array(text))).flatMap(DirectoryMarker.services)
            else {
                let expected = "a JSON list of service patterns, in a PUT of a directory"
                throw V2Error(.invalidField, cause: "\"\(DirectoryMarker.servicesField)\" must be \(expected)")
            }
            importedServices = services
        }
    }

    /// Parses an unsigned decimal parameter. Returns 0 if it is absent.
    private static func number(_ name: String, in form: FormValues, or code: V2Error.Code) throws(V2Error) -> UInt64 {
        guard let text = form[name] else { return 0 }
        // Swift's integer parser accepts a sign, but Go's unsigned parser does not.
        guard text.allSatisfy({ $0 >= 0x30 && $0 <= 0x39 }), let number = UInt64(String(decoding: text, as: UTF8.self))
        else { throw V2Error(code, cause: "invalid value for \"\(name)\"") }
        return number
    }

    /// Parses a Boolean parameter like Go's `strconv.ParseBool`. Returns false if it is absent.
    private static func boolean(_ name: String, in form: FormValues, quoted: Bool = true) throws(V2Error) -> Bool {
        guard let text = form[name] else { return false }
        switch String(decoding: text, as: UTF8.self) {
        case "true", "1", "t", "T", "TRUE", "True": return true
        case "0", "f", "F", "false", "FALSE", "False": return false
        default: throw V2Error(.invalidField, cause: "invalid value for " + (quoted ? "\"\(name)\"" : name))
        }
    }
}
