import DNSWire
import JSON

/// The parts of an EndpointSlice that affect DNS names.
struct EndpointSlice: Hashable, Sendable {
    struct Endpoint: Hashable, Sendable {
        let address: IPAddress
        /// Lowercased, and empty if the endpoint has none.
        var hostname = ""
        var isReady = true

        /// The first label of the endpoint's own name.
        var label: String { hostname.isEmpty ? address.dashed : hostname }
    }

    let name: ObjectName
    /// The name of its Service, which is in the same namespace; empty if it has none.
    let serviceName: String
    var ports: [ClusterPort] = []
    var endpoints: [Endpoint] = []

    var service: ObjectName { ObjectName(namespace: name.namespace, name: serviceName) }
}

extension EndpointSlice {
    init(_ reader: inout JSONReader) throws(JSONError) {
        var ports: [ClusterPort] = []
        var endpoints: [Endpoint] = []
        let metadata = try ObjectMetadata(ofObject: &reader) { (field, reader) throws(JSONError) in
            switch field {
            case "ports": ports = try ClusterPort.list(&reader)
            case "endpoints":
                try reader.forEachElement { (reader) throws(JSONError) in endpoints += try Self.endpoints(&reader) }
            default: try reader.skipValue()
            }
        }
        // Copying drops the spare capacity, which would otherwise stay allocated.
        self.init(name: metadata.name, serviceName: metadata.serviceName, ports: ports, endpoints: endpoints.map { $0 })
    }

    /// Reads one element of `endpoints`, and returns an endpoint for each of its IP addresses.
    private static func endpoints(_ reader: inout JSONReader) throws(JSONError) -> [Endpoint] {
        var addresses: [IPAddress] = []
        var (hostname, isReady) = ("", true)
        try reader.forEachField { (field, reader) throws(JSONError) in
            switch field {
            case "addresses":
                try reader.forEachElement { (reader) throws(JSONError) in
                    if let address = IPAddress(text: try reader.text()) { addresses.append(address) }
                }
            case "hostname": hostname = try reader.text().lowercased()
            case "conditions":
                try reader.forEachField { (field, reader) throws(JSONError) in
                    // An unset `ready` condition means ready.
                    guard field == "ready" else { return try reader.skipValue() }
                    isReady = try reader.readValue().boolValue ?? true
                }
            default: try reader.skipValue()
            }
        }
        return addresses.map { Endpoint(address: $0, hostname: hostname, isReady: isReady) }
    }
}
