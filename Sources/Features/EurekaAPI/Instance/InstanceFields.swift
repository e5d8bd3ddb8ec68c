import JSON
import RegistryStore

/// The Eureka-specific fields of an instance, in Eureka's JSON form. They are its `apiFields`.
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

        /// Whether the field is a property that instances from other APIs can have too.
        var isReserved: Bool {
            switch self {
            case .overriddenStatus, .lastDirty, .actionType: true
            default: false
            }
        }
    }

    var pairs: [(String, JSONValue)] = []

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
}

extension InstanceAttributes {
    /// Records a status or metadata change, and the client's `lastDirtyTimestamp` if it is newer.
    mutating func recordChange(at time: Int64? = nil) {
        lastAction = "MODIFIED"
        if let time, time > lastDirty ?? 0 { lastDirty = time }
    }

    /// Whether a Eureka client registered the instance, here or at a mirrored server.
    var isFromEurekaClient: Bool { origin == EurekaInstance.origin || origin.hasPrefix(Self.mirrorPrefix) }

    private static let mirrorPrefix: String = "\(EurekaInstance.origin)@"
}
