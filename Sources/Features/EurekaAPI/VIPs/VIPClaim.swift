import APISupport
import JSON
import RegistryStore

/// Records on what grounds a service has a VIP address other than its name. It outlives the service's instances, so
/// that a restart does not cost the service its address.
///
/// A holder without a claim was registered by a writer whose rights are not known, such as a client of an older node.
/// It neither loses the address nor takes it from another service.
struct VIPClaim: Sendable {
    /// In upper case.
    let address: String
    /// In lower case.
    let service: String
    /// The services of the token, with which it may share the address.
    let scope: TokenScope
    /// When the service first claimed the address, in Unix milliseconds. Nil if it has the address by right: its token
    /// has no scope, or one that names the address.
    let since: Int64?

    /// The prefix of the records in `Namespace.Kind.health`.
    static let recordPrefix: [UInt8] = ScopeRecord.keyPrefix + "vip/".utf8
    /// The `Entry.cost` of a record whose names have about 20 bytes each.
    static let usualCost: Int = Entry.fixedCost + 200

    init(address: String, service: String, scope: [String] = [], since: Int64? = nil) {
        self.address = address.uppercased()
        self.service = service.lowercased()
        self.scope = TokenScope(services: scope, keyPrefixes: [], isReadOnly: false)
        self.since = since
    }

    /// Returns nil if the entry is not a valid record.
    init?(_ entry: Entry) {
        guard let json = entry.storedValue.flatMap({ try? JSONValue.parse($0) }) else { return nil }
        self.init(json)
    }

    /// Returns nil unless the value has the form of `json`.
    init?(_ json: JSONValue) {
        let since: JSONValue? = json.member("since")
        guard let address = json.member("address")?.stringValue, let service = json.member("claimant")?.stringValue,
            let scope = json.member("scope")?.arrayValue, scope.allSatisfy({ $0.stringValue != nil }),
            since == nil || since?.int64Value != nil
        else { return nil }
        self.init(address: address, service: service, scope: scope.compactMap(\.stringValue), since: since?.int64Value)
    }

    /// The claim as the store, backups and exports have it.
    var json: JSONValue {
        var fields: [(String, JSONValue)] = [
            ("address", .string(address)), ("claimant", .string(service)),
            ("scope", .array(scope.services.map(JSONValue.string))),
        ]
        if let since { fields.append(("since", .integer(Int(since)))) }
        return .object(fields)
    }

    /// Returns the prefix of all records for an address.
    static func recordPrefix(of address: String) -> [UInt8] {
        recordPrefix + ScopeRecord.segment(for: Array(address.uppercased().utf8)) + "/".utf8
    }

    static func recordKey(of address: String, service: String) -> [UInt8] {
        recordPrefix(of: address) + ScopeRecord.segment(for: Array(service.lowercased().utf8))
    }

    func put(in tenant: Namespace) -> Intent {
        .put(
            namespace: tenant.with(.health), key: Self.recordKey(of: address, service: service),
            value: .bytes(json.serialized()), lease: .permanent)
    }

    /// Whether the holder is neither this claim's service nor another one of its token.
    func competes(with holder: VIPHolders.Holder) -> Bool {
        holder.service.lowercased() != service && !scope.includes(service: holder.service, origin: holder.origin)
    }

    /// Whether the address belongs to another service instead.
    ///
    /// - Parameter theirs: The holder's claim, if it has one.
    func yields(to holder: VIPHolders.Holder, claiming theirs: VIPClaim?) -> Bool {
        guard let since, competes(with: holder) else { return false }
        if holder.service.uppercased() == address { return true }
        return theirs.map { ($0.since ?? .min, $0.service) < (since, service) } ?? false
    }
}
