import JSON

/// The namespace and name of a Kubernetes object.
package struct ObjectName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let namespace: String
    package let name: String

    package init(namespace: String, name: String) {
        self.namespace = namespace
        self.name = name
    }

    package var description: String { "\(namespace)/\(name)" }

    package static func < (a: ObjectName, b: ObjectName) -> Bool {
        a.namespace == b.namespace ? a.name < b.name : a.namespace < b.namespace
    }
}

/// A parsed Kubernetes API object. Only fields that affect registrations are read, so one type serves for all kinds.
struct KubernetesObject: Sendable {
    struct Metadata: Sendable {
        var name = ""
        var namespace = ""
        var uid = ""
        var labels: [(name: String, value: String)] = []
        var annotations: [(name: String, value: String)] = []

        func label(_ name: String) -> String? { labels.first { $0.name == name }?.value }
        func annotation(_ name: String) -> String? { annotations.first { $0.name == name }?.value }
    }

    var metadata = Metadata()
    /// The `subsets` of an Endpoints object, or the single group of an EndpointSlice.
    var groups: [EndpointGroup] = []
    var isSlice = false
    /// A Service's `publishNotReadyAddresses`.
    var publishesNotReady = false

    var objectName: ObjectName { ObjectName(namespace: metadata.namespace, name: metadata.name) }

    init(_ reader: inout JSONReader) throws(JSONError) {
        // An EndpointSlice has its endpoints and ports at the top level.
        var slice = EndpointGroup()
        var object = self
        try reader.forEachField { (name, reader) throws(JSONError) in
            switch name {
            case "metadata": object.metadata = try Metadata(&reader)
            case "subsets":
                try reader.forEachElement { (reader) throws(JSONError) in
                    object.groups.append(try EndpointGroup(&reader))
                }
            case "endpoints":
                try reader.forEachElement { (reader) throws(JSONError) in
                    if let endpoint = try Endpoint(ofSlice: &reader) { slice.endpoints.append(endpoint) }
                }
            case "addressType":
                object.isSlice = true
                try reader.skipValue()
            case "ports": slice.ports = try EndpointPort.list(&reader)
            case "spec":
                try reader.forEachField { (name, reader) throws(JSONError) in
                    if name == "publishNotReadyAddresses" {
                        object.publishesNotReady = try reader.readValue().boolValue ?? false
                    } else {
                        try reader.skipValue()
                    }
                }
            default: try reader.skipValue()
            }
        }
        self = object
        if !slice.endpoints.isEmpty { groups.append(slice) }
    }

    private init() {}
}

/// Addresses that have the same ports.
struct EndpointGroup: Hashable, Sendable {
    var endpoints: [Endpoint] = []
    var ports: [EndpointPort] = []
}

struct EndpointPort: Hashable, Sendable {
    var name = ""
    var number = 0
    /// `TCP`, `UDP`, `SCTP`.
    var transport = ""
    /// The `appProtocol`; empty if it is not set.
    var application = ""
}

struct Endpoint: Hashable, Sendable {
    /// An IP address, or a name.
    var address = ""
    var isReady = true
    /// Whether its pod is being removed, which only an EndpointSlice shows.
    var isTerminating: Bool = false
    /// The UID of the pod or other target.
    var targetID = ""
    /// The pod's name; empty if the target is not a pod.
    var pod = ""
    /// The `hostname`, which the members of a StatefulSet have; empty if it is not set.
    var hostName = ""
    /// The zone of its node, which only an EndpointSlice has.
    var zone: String = ""
}

// MARK: Reading

extension KubernetesObject.Metadata {
    fileprivate init(_ reader: inout JSONReader) throws(JSONError) {
        var data = Self()
        try reader.forEachField { (name, reader) throws(JSONError) in
            switch name {
            case "name": data.name = try reader.text()
            case "namespace": data.namespace = try reader.text()
            case "uid": data.uid = try reader.text()
            case "labels": data.labels = try reader.stringFields()
            case "annotations": data.annotations = try reader.stringFields()
            default: try reader.skipValue()
            }
        }
        self = data
    }
}

extension EndpointGroup {
    /// One of the `subsets` of Endpoints.
    fileprivate init(_ reader: inout JSONReader) throws(JSONError) {
        var group = Self()
        try reader.forEachField { (name, reader) throws(JSONError) in
            switch name {
            case "addresses", "notReadyAddresses":
                try reader.forEachElement { (reader) throws(JSONError) in
                    var endpoint = Endpoint()
                    endpoint.isReady = name == "addresses"
                    try reader.forEachField { (name, reader) throws(JSONError) in
                        switch name {
                        case "ip": endpoint.address = try reader.text()
                        case "hostname": endpoint.hostName = try reader.text()
                        case "targetRef": try endpoint.readTarget(&reader)
                        default: try reader.skipValue()
                        }
                    }
                    if !endpoint.address.isEmpty { group.endpoints.append(endpoint) }
                }
            case "ports": group.ports = try EndpointPort.list(&reader)
            default: try reader.skipValue()
            }
        }
        self = group
    }
}

extension EndpointPort {
    fileprivate static func list(_ reader: inout JSONReader) throws(JSONError) -> [EndpointPort] {
        var ports: [EndpointPort] = []
        try reader.forEachElement { (reader) throws(JSONError) in
            var port = EndpointPort()
            try reader.forEachField { (name, reader) throws(JSONError) in
                switch name {
                case "name": port.name = try reader.text()
                case "port": port.number = try reader.number()
                case "protocol": port.transport = try reader.text()
                case "appProtocol": port.application = try reader.text()
                default: try reader.skipValue()
                }
            }
            ports.append(port)
        }
        return ports
    }
}

extension Endpoint {
    /// Returns nil if there is no address. Multiple addresses are interchangeable, so the first is used.
    fileprivate init?(ofSlice reader: inout JSONReader) throws(JSONError) {
        var endpoint = Self()
        try reader.forEachField { (name, reader) throws(JSONError) in
            switch name {
            case "addresses":
                try reader.forEachElement { (reader) throws(JSONError) in
                    let address = try reader.text()
                    if endpoint.address.isEmpty { endpoint.address = address }
                }
            case "conditions":
                try reader.forEachField { (name, reader) throws(JSONError) in
                    // An unset `ready` condition means ready.
                    if name == "ready" {
                        endpoint.isReady = try reader.readValue().boolValue ?? true
                    } else if name == "terminating" {
                        endpoint.isTerminating = try reader.readValue().boolValue ?? false
                    } else {
                        try reader.skipValue()
                    }
                }
            case "hostname": endpoint.hostName = try reader.text()
            case "zone": endpoint.zone = try reader.text()
            case "targetRef": try endpoint.readTarget(&reader)
            default: try reader.skipValue()
            }
        }
        guard !endpoint.address.isEmpty else { return nil }
        self = endpoint
    }

    fileprivate mutating func readTarget(_ reader: inout JSONReader) throws(JSONError) {
        var endpoint = self
        var kind = ""
        try reader.forEachField { (name, reader) throws(JSONError) in
            switch name {
            case "kind": kind = try reader.text()
            case "name": endpoint.pod = try reader.text()
            case "uid": endpoint.targetID = try reader.text()
            default: try reader.skipValue()
            }
        }
        if kind != "Pod" { endpoint.pod = "" }
        self = endpoint
    }
}
