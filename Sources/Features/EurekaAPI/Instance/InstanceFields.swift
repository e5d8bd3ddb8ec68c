import JSON
import RegistryStore

/// The Eureka-specific fields of an instance, in Eureka's JSON form. They are stored in `InstanceAttributes.extra`.
struct InstanceFields: Sendable {
    /// The field that names an object's class for Java clients.
    static let className = "@class"

    enum Name: String, CaseIterable {
        case instanceID = "instanceId"
        case hostName
        case ipAddress = "ipAddr"
        case overriddenStatus = "overriddenstatus"
        case port
        case securePort
        case countryID = "countryId"
        case dataCenter = "dataCenterInfo"
        case homePageUrl
        case statusPageUrl
        case healthCheckUrl
        case secureHealthCheckUrl
        case vipAddress
        case secureVipAddress
        case isCoordinator = "isCoordinatingDiscoveryServer"
        case asgName
        case appGroupName
        case sid
        /// When the client last changed the instance, by its own clock, in Unix milliseconds.
        case lastDirty = "lastDirtyTimestamp"
        /// The lease's renewal interval. The lease's duration is tracked by the store.
        case renewalInterval = "renewalIntervalInSecs"
        /// The lease's duration, stored only for instances mirrored from another server.
        case leaseDuration = "durationInSecs"
        /// The type of the last change, if it was not a registration.
        case actionType

        /// Whether the Eureka API may also set the field on instances from other APIs.
        var isReserved: Bool {
            switch self {
            case .overriddenStatus, .lastDirty, .actionType: true
            default: false
            }
        }
    }

    private static let reservedNames: [String] = Name.allCases.filter(\.isReserved).map(\.rawValue)

    private(set) var pairs: [(String, JSONValue)] = []

    init() {}

    /// Reads the fields from `extra`. For an instance from another API, only `reservedNames` are read; the rest belongs
    /// to that API.
    init(of instance: InstanceAttributes) {
        guard let extra = instance.extra, let value = try? JSONValue.parse(extra), case .object(let pairs) = value
        else { return }
        self.pairs = pairs
        if !instance.isFromEurekaClient {
            self.pairs.removeAll { !Self.reservedNames.contains($0.0) }
        }
    }

    /// The value of a field. Setting nil removes it.
    subscript(name: Name) -> JSONValue? {
        get { pairs.first { $0.0 == name.rawValue }?.1 }
        set {
            let index = pairs.firstIndex { $0.0 == name.rawValue }
            switch (index, newValue) {
            case (let index?, let value?): pairs[index].1 = value
            case (let index?, nil): pairs.remove(at: index)
            case (nil, let value?): pairs.append((name.rawValue, value))
            case (nil, nil): break
            }
        }
    }

    /// Returns a string field; empty if it is missing.
    func text(_ name: Name) -> String { self[name]?.stringValue ?? "" }

    func number(_ name: Name) -> Int64? { self[name]?.int64Value }

    /// Records a status or metadata change, and the client's `lastDirtyTimestamp` if it is newer.
    mutating func recordChange(_ lastDirty: Int64?) {
        self[.actionType] = .string("MODIFIED")
        if let lastDirty, lastDirty > number(.lastDirty) ?? 0 { self[.lastDirty] = .number("\(lastDirty)") }
    }

    /// Returns the `extra` to store, preserving any fields that belong to another API.
    func extra(of instance: InstanceAttributes) -> [UInt8]? {
        var all = pairs
        if instance.origin != EurekaInstance.origin, let extra = instance.extra,
            case .object(let others)? = try? JSONValue.parse(extra)
        {
            all = others.filter { !Self.reservedNames.contains($0.0) } + pairs
        }
        return all.isEmpty ? nil : JSONValue.object(all).serialized()
    }
}

extension InstanceAttributes {
    /// Whether a Eureka client registered the instance, here or at a mirrored server.
    var isFromEurekaClient: Bool { origin == EurekaInstance.origin || origin.hasPrefix(Self.mirrorPrefix) }

    private static let mirrorPrefix: String = "\(EurekaInstance.origin)@"
}
