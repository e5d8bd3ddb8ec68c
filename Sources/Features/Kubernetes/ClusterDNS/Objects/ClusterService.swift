import DNSWire
import JSON

/// The parts of a Service that affect DNS names.
struct ClusterService: Hashable, Sendable {
    enum Kind: Hashable, Sendable {
        /// One cluster IP for each address family. NodePort and LoadBalancer services have them too.
        case clusterIP([IPAddress])
        case headless
        case externalName(OwnerName)
        /// The service has no records, for example because its `externalName` is not a host name.
        case unresolvable
    }

    let name: ObjectName
    var kind = Kind.unresolvable
    var ports: [ClusterPort] = []
    /// Whether endpoints that are not ready have records too.
    var publishesNotReady = false

    var clusterIPs: [IPAddress] { if case .clusterIP(let addresses) = kind { addresses } else { [] } }
}

extension ClusterService {
    init(_ reader: inout JSONReader) throws(JSONError) {
        var spec = Spec()
        let metadata = try ObjectMetadata(ofObject: &reader) { (field, reader) throws(JSONError) in
            if field == "spec" { try spec.read(&reader) } else { try reader.skipValue() }
        }
        self.init(
            name: metadata.name, kind: spec.kind, ports: spec.ports,
            publishesNotReady: spec.publishesNotReady || metadata.toleratesUnready)
    }

    private struct Spec {
        var (type, clusterIP, externalName) = ("", "", "")
        var clusterIPs: [String] = []
        var ports: [ClusterPort] = []
        var publishesNotReady = false

        mutating func read(_ reader: inout JSONReader) throws(JSONError) {
            try reader.forEachField { (field, reader) throws(JSONError) in
                switch field {
                case "type": type = try reader.text()
                case "clusterIP": clusterIP = try reader.text()
                case "clusterIPs":
                    try reader.forEachElement { (reader) throws(JSONError) in clusterIPs.append(try reader.text()) }
                case "externalName": externalName = try reader.text()
                case "ports": ports = try ClusterPort.list(&reader)
                case "publishNotReadyAddresses": publishesNotReady = try reader.readValue().boolValue ?? false
                default: try reader.skipValue()
                }
            }
        }

        var kind: Kind {
            if type == "ExternalName" {
                // The API server accepts an IPv4 address here, but it is not a valid CNAME target.
                guard !externalName.isEmpty, IPAddress(text: externalName) == nil,
                    let target = try? OwnerName(externalName)
                else { return .unresolvable }
                return .externalName(target)
            }
            // API servers without dual-stack support set only `clusterIP`.
            let texts = clusterIPs.isEmpty ? [clusterIP] : clusterIPs
            if texts.first == "None" { return .headless }
            let addresses = texts.compactMap(IPAddress.init(text:))
            return addresses.isEmpty ? .unresolvable : .clusterIP(addresses)
        }
    }
}
