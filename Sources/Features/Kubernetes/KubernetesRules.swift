import Basics
import Discovery
import JSON
import RegistryStore

/// Maps Kubernetes services to registrations. As in Amalgam8, each combination of address and port is one instance.
/// A service without ports has one instance for each address.
struct KubernetesRules: Sendable {
    /// How tags are derived from a pod.
    enum Tags: String, CaseIterable, Sendable {
        /// The version and `kubernetes`. The version comes from a label if there is one, otherwise as for `version`.
        case merged
        /// `kubernetes` and the last part of the controller's name, such as `v1` for the Deployment `web-v1`.
        case version
        /// Every label of the pod as `key=value`.
        case labels
    }

    var tags: Tags
    /// Prefixes of the pod annotations that become metadata. Annotations without a domain, such as `team`, are always
    /// included. With `Tags.labels`, all are.
    var annotations: [String]
    /// The DNS TTL of the instances, in seconds.
    var dnsTTL: UInt32

    init(tags: Tags = .merged, annotations: [String] = [], dnsTTL: UInt32 = SourceItem.defaultDNSTTL) {
        self.dnsTTL = dnsTTL
        self.tags = tags
        self.annotations = annotations
    }

    /// The parts of a pod that its registrations use.
    struct Pod: Hashable, Sendable {
        let id: String
        var tags: [String]
        /// Compact JSON; nil without any.
        let metadata: [UInt8]?
        /// What was dropped to stay within the limits of a registration, as phrases for warnings.
        var omissions: [String] = []
    }

    private static let limits = RegistryLimits()
    /// The part of a registration's size limit that is set aside for everything except its tags and metadata.
    private static let reservedBytes = 2_048

    // MARK: Pods

    /// Kubernetes allows more labels and larger annotations than a registration can hold. The excess is dropped, the
    /// largest annotations first, so that the pod's address is still registered.
    func pod(_ data: KubernetesObject.Metadata) -> Pod {
        var omissions: [String] = []
        var available = Self.limits.maxRegistrationBytes - Self.reservedBytes
        let wanted = tags(of: data)
        var tags: [String] = []
        for tag in wanted {
            let size = tag.utf8.count + RegistryLimits.tagOverheadBytes
            guard size <= available else { break }
            available -= size
            tags.append(tag)
        }
        if tags.count < wanted.count {
            omissions.append("all but the first \(tags.count) of its \(wanted.count) labels")
        }
        var (fields, dropped) = ([(String, JSONValue)](), [String]())
        let annotations = data.annotations.filter(isCopied)
        for (name, value) in annotations.sorted(by: { ($0.value.utf8.count, $0.name) < ($1.value.utf8.count, $1.name) })
        {
            let field = (name, JSONValue.string(value))
            available -= JSONValue.object([field]).serialized().count
            if available >= 0 { fields.append(field) } else { dropped.append(name) }
        }
        if let largest = dropped.last {
            let others = dropped.count > 1 ? " and \(dropped.count - 1) more" : ""
            omissions.append("the annotation \(largest)\(others)")
        }
        let metadata = fields.isEmpty ? nil : JSONValue.object(fields.sorted { $0.0 < $1.0 }).serialized()
        return Pod(id: data.uid, tags: tags, metadata: metadata, omissions: omissions)
    }

    private func isCopied(_ annotation: (name: String, value: String)) -> Bool {
        tags == .labels || !annotation.name.contains("/") || annotations.contains { annotation.name.hasPrefix($0) }
    }

    private func tags(of pod: KubernetesObject.Metadata) -> [String] {
        let byName = Self.version(ofPod: pod.name, template: pod.label("pod-template-hash") ?? "")
        switch tags {
        case .labels: return pod.labels.map { "\($0.name)=\($0.value)" }.sorted()
        case .version: return [byName, Self.tag]
        case .merged:
            let labels = ["app.kubernetes.io/version", "version"].compactMap(pod.label)
            return [labels.first { !$0.isEmpty } ?? byName, Self.tag]
        }
    }

    private static let tag = "kubernetes"

    /// Returns the tags for a pod of which only the name is known. An empty name means that the target is not a pod.
    private func tags(ofPod name: String) -> [String] {
        if tags == .labels { return [] }
        return name.isEmpty ? [Self.tag] : [Self.version(ofPod: name, template: nil), Self.tag]
    }

    /// Returns the last part of the controller's name, by removing the pod's suffix and the ReplicaSet's hash from the
    /// pod's name.
    ///
    /// - Parameter template: The `pod-template-hash` label; empty if the pod has none, nil if unknown.
    static func version(ofPod name: String, template: String?) -> String {
        var parts = name.split(separator: "-")
        if parts.count > 1 { parts.removeLast() }
        if parts.count > 1, let last = parts.last, template.map({ last == $0 }) ?? isTemplate(last) {
            parts.removeLast()
        }
        return parts.last.map(String.init) ?? name
    }

    /// Whether `part` looks like a ReplicaSet hash: a 32-bit decimal number with its digits mapped to these characters.
    private static func isTemplate(_ part: Substring) -> Bool {
        8...10 ~= part.utf8.count && part.utf8.allSatisfy("456789bcdf".utf8.contains)
    }

    // MARK: Services

    /// Returns a service's registrations.
    ///
    /// - Parameters:
    ///   - groups: The addresses and ports from all of its Endpoints or EndpointSlice objects.
    ///   - publishesNotReady: Whether it publishes not-ready addresses.
    ///   - pods: Looks up a pod by name.
    func read(
        _ service: ObjectName, _ groups: [EndpointGroup], publishesNotReady: Bool, pods: (String) -> Pod?
    ) -> SourceReading {
        var warnings = Set<String>()
        let candidates = Self.candidates(of: service, groups, &warnings) { $0.isReady || publishesNotReady }
        let unready = Self.candidates(of: service, groups, &warnings) { !$0.isReady && !$0.isTerminating }
            .filter { candidates[$0.key] == nil }
        var reading = SourceReading()
        reading.items.reserveCapacity(candidates.count)
        var ids = Set<String>(minimumCapacity: candidates.count)
        for (instanceAddress, candidate) in [candidates, unready].flatMap({ $0.sorted { $0.key < $1.key } }) {
            let isReady: Bool = unready[instanceAddress] == nil
            let endpoint = candidate.endpoint
            let pod =
                endpoint.pod.isEmpty
                ? nil
                : pods(endpoint.pod).flatMap { pod in
                    // The pod may have been replaced by another with the same name.
                    endpoint.targetID.isEmpty || pod.id == endpoint.targetID ? pod : nil
                }
            for omission in pod?.omissions ?? [] where isReady {
                warnings.insert("\(service): pod \(endpoint.pod) exceeds the registration limits; dropped \(omission)")
            }
            // Use the shortest ID that is still unused within the service.
            let target = endpoint.targetID.isEmpty ? endpoint.address : endpoint.targetID
            let plain = instanceAddress.port == 0 ? target : "\(target)-\(instanceAddress.port)"
            let id = [
                plain, plain + instanceAddress.suffix, "\(plain)\(instanceAddress.suffix)-\(instanceAddress.address)",
            ].first {
                ids.insert($0).inserted
            }
            guard let id else { continue }
            let extra = InstanceAttributes.extra(
                kubernetesNamespace: service.namespace, hostName: endpoint.hostName,
                portNames: candidate.portNames.sorted(), locality: Locality(endpoint.zone))
            let item = SourceItem(
                service: service.name, id: id, endpointType: candidate.type, endpoint: instanceAddress.text,
                tags: pod?.tags ?? tags(ofPod: endpoint.pod), status: isReady ? "UP" : "OUT_OF_SERVICE",
                metadata: pod?.metadata, extra: extra, dnsTTL: dnsTTL, beside: reading.items.last)
            if isReady { reading.items.append(item) } else { reading.unready.append(item) }
        }
        reading.warnings = warnings.sorted()
        // Two services may have the same pods, and an address may be in two namespaces.
        reading.idSuffix = "-\(service.name).\(service.namespace)"
        return reading
    }

    /// Returns the combinations of address and port. If the service has no usable port, they have the port 0.
    private static func candidates(
        of service: ObjectName, _ groups: [EndpointGroup], _ warnings: inout Set<String>,
        where isWanted: (Endpoint) -> Bool
    ) -> [InstanceAddress: Candidate] {
        var candidates: [InstanceAddress: Candidate] = [:]
        func add(_ group: EndpointGroup, _ port: EndpointPort, type: String) {
            for endpoint in group.endpoints where isWanted(endpoint) {
                // An endpoint may appear twice while it moves between slices, and a port may have several names.
                let address = InstanceAddress(endpoint.address, port.number, isDatagram: type == "udp")
                var candidate = candidates[address] ?? Candidate(endpoint: endpoint, type: type)
                if type < candidate.type { (candidate.endpoint, candidate.type) = (endpoint, type) }
                if !port.name.isEmpty { candidate.portNames.insert(port.name.lowercased()) }
                candidates[address] = candidate
            }
        }
        var hasPorts = false
        for group in groups {
            for port in group.ports where 1...65_535 ~= port.number {
                guard let type = Self.type(port) else {
                    let transport = port.transport.isEmpty ? "none" : port.transport
                    warnings.insert("\(service): skipped port \(port.number) with unsupported protocol \(transport)")
                    continue
                }
                hasPorts = true
                add(group, port, type: type)
            }
        }
        if !hasPorts { for group in groups { add(group, EndpointPort(), type: "tcp") } }
        return candidates
    }

    /// The endpoint that provides an address and port, and its endpoint type, such as `tcp` or `http`.
    private struct Candidate {
        var endpoint: Endpoint
        var type: String
        var portNames: Set<String> = []
    }

    /// An address, port and transport. The sort order decides which gets the unsuffixed ID when a pod has both IPv4 and
    /// IPv6, or the same port on TCP and UDP.
    private struct InstanceAddress: Hashable, Comparable {
        let address: String
        let port: Int
        let isDatagram: Bool

        init(_ address: String, _ port: Int, isDatagram: Bool) {
            self.address = address
            self.port = port
            self.isDatagram = isDatagram
        }

        private var isIPv6: Bool { address.utf8.contains(UInt8(ascii: ":")) }

        /// The instance's endpoint value.
        var text: String { port == 0 ? address : HostPort.text(address, port) }

        var suffix: String { (isIPv6 ? "-ipv6" : "") + (isDatagram ? "-udp" : "") }

        static func < (a: InstanceAddress, b: InstanceAddress) -> Bool {
            if a.isIPv6 != b.isIPv6 { return b.isIPv6 }
            if a.isDatagram != b.isDatagram { return b.isDatagram }
            return a.address == b.address ? a.port < b.port : a.address < b.address
        }
    }

    /// Returns the endpoint type; nil for protocols other than TCP and UDP.
    private static func type(_ port: EndpointPort) -> String? {
        switch port.transport {
        case "UDP": return "udp"
        case "TCP": break
        default: return nil
        }
        switch port.application.lowercased() {
        case "":
            let name = port.name.lowercased()
            return ["http", "https"].contains(name) ? name : "tcp"
        case "http", "kubernetes.io/h2c", "kubernetes.io/ws": return "http"
        case "https", "kubernetes.io/wss": return "https"
        default: return "tcp"
        }
    }
}
