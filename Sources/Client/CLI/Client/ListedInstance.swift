import JSON
import RegistryClient
import RegistryStore

/// An instance as returned by the HTTP API.
struct ListedInstance: Sendable {
    let id: String
    let service: String
    let endpointType: String
    let endpoint: String
    let status: String
    let tags: [String]
    /// How many seconds the instance lives without a heartbeat, or nil if it is permanent.
    let leaseSeconds: Int64?
    /// How many seconds a DNS response may be cached, or nil to use the server's default.
    let answerTTL: Int64?
    let lastHeartbeat: String
    /// Why the instance is omitted from DNS responses. Nil if it resolves or the server gave no reason.
    let dnsReason: String?
    /// The DNS names that resolve to the instance.
    let names: [String]
    /// Nil if the instance has no checks and is not drained.
    let health: ServiceHealth?
    /// The JSON object that the record was parsed from.
    let json: JSONValue

    init?(_ json: JSONValue) {
        guard let instance = ServiceInstance(json) else { return nil }
        self.init(instance)
    }

    init(_ instance: ServiceInstance) {
        id = instance.id
        service = instance.service
        endpointType = instance.type.rawValue
        endpoint = instance.endpoint
        status = instance.status.rawValue
        tags = instance.tags
        leaseSeconds = instance.lease?.components.seconds
        answerTTL = instance.answerTTL?.components.seconds
        lastHeartbeat = instance.lastHeartbeat ?? ""
        dnsReason = instance.dnsReason
        names = instance.names
        health = instance.health
        json = instance.json
    }

    /// Returns whether a drain of `host` applies to the instance.
    func isOn(host: String) -> Bool {
        if let drained = health?.drain?.host, Self.isSameHost(drained, host) { return true }
        guard case .parsed(let own, _) = EndpointAddress(endpoint) else { return false }
        return Self.isSameHost(own.text, host)
    }

    /// Compares two IP addresses or host names as the server does for drains, ignoring differences in notation.
    private static func isSameHost(_ first: String, _ second: String) -> Bool {
        func key(_ text: String) -> [UInt8] {
            let address = text.hasPrefix("[") && text.hasSuffix("]") ? String(text.dropFirst().dropLast()) : text
            return DrainRecord.Target.host(ServiceHost(text: address)).key
        }
        return key(first) == key(second)
    }
}
