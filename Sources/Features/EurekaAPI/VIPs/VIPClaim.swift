import APISupport
import JSON
import RegistryStore

/// Records that a scoped token gave a service a VIP address that its scope does not name. It outlives the service's
/// instances, so that a restart does not cost the service its address.
struct VIPClaim: Sendable {
    /// In upper case.
    let address: String
    /// In lower case.
    let service: String
    /// The services of the token, with which it may share the address.
    var scope: TokenScope
    /// When the service first claimed the address, in Unix milliseconds.
    let since: Int64

    /// The prefix of the records in `Namespace.Kind.health`.
    static let recordPrefix: [UInt8] = ScopeRecord.keyPrefix + "vip/".utf8

    init(address: String, service: String, scope: TokenScope, since: Int64) {
        self.address = address.uppercased()
        self.service = service.lowercased()
        self.scope = TokenScope(services: scope.services, keyPrefixes: [], isReadOnly: false)
        self.since = since
    }

    /// Returns nil if the entry is not a valid record.
    init?(_ entry: Entry) {
        guard let json = entry.storedValue.flatMap({ try? JSONValue.parse($0) }),
            let address = json.member("address")?.stringValue, let service = json.member("claimant")?.stringValue,
            let services = json.member("scope")?.arrayValue?.compactMap(\.stringValue),
            let since = json.member("since")?.int64Value
        else { return nil }
        let scope = TokenScope(services: services, keyPrefixes: [], isReadOnly: false)
        self.init(address: address, service: service, scope: scope, since: since)
    }

    /// Returns the prefix of all records for an address.
    static func recordPrefix(of address: String) -> [UInt8] {
        recordPrefix + ScopeRecord.segment(for: Array(address.uppercased().utf8)) + "/".utf8
    }

    static func recordKey(of address: String, service: String) -> [UInt8] {
        recordPrefix(of: address) + ScopeRecord.segment(for: Array(service.lowercased().utf8))
    }

    func put(in tenant: Namespace) -> Intent {
        let value = JSONValue.object([
            ("address", .string(address)), ("claimant", .string(service)),
            ("scope", .array(scope.services.map(JSONValue.string))), ("since", .integer(Int(since))),
        ])
        return .put(
            namespace: tenant.with(.health), key: Self.recordKey(of: address, service: service),
            value: .bytes(value.serialized()), lease: .permanent)
    }

    /// Whether the address belongs to another service instead.
    ///
    /// - Parameter theirs: The holder's claim. Nil if it has the address by its name, its scope or an unscoped write.
    func yields(to holder: VIPHolders.Holder, claiming theirs: VIPClaim?) -> Bool {
        guard holder.service.lowercased() != service, !scope.includes(service: holder.service, origin: holder.origin)
        else { return false }
        return theirs.map { ($0.since, $0.service) < (since, service) } ?? true
    }
}
