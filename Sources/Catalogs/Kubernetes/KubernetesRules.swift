import Basics
import JSON
import RegistryStore

/// What the services of a cluster of Kubernetes register. Every address of a service with every port of it is a
/// registration, as Amalgam8's registry has it.
package struct KubernetesRules: Sendable {
    /// What becomes a tag.
    package enum Tags: String, CaseIterable, Sendable {
        /// The version and `kubernetes`. The version is what a label says, else that of `version`.
        case merged
        /// The same with what the name of the pod's controller ends with: `v1` of the Deployment `web-v1`.
        case version
        /// Every label of the pod as `key=value`.
        case labels
    }

    package var tags: Tags
    /// Annotations of a pod whose names begin so are metadata, beside those without a domain (`team`), which
    /// Kubernetes leaves to its users. With `Tags.labels` all are.
    package var annotations: [String]
    /// The DNS TTL of the instances, in seconds.
    package var dnsTTL: UInt32

    package init(tags: Tags = .merged, annotations: [String] = [], dnsTTL: UInt32 = CatalogItem.defaultDNSTTL) {
        self.dnsTTL = dnsTTL
        self.tags = tags
        self.annotations = annotations
    }

    /// What a pod has to do with its registrations.
    struct Pod: Hashable, Sendable {
        let id: String
        let tags: [String]
        /// Compact JSON; nil without any.
        let metadata: [UInt8]?
    }

    // MARK: Pods

    func pod(_ data: ClusterObject.Metadata) -> Pod {
        let annotations = data.annotations.filter(isKept).sorted { $0.name < $1.name }
        let metadata = JSONValue.object(annotations.map { ($0.name, .string($0.value)) })
        return Pod(
            id: data.uid, tags: tags(of: data), metadata: annotations.isEmpty ? nil : metadata.serialized())
    }

    private func isKept(_ annotation: (name: String, value: String)) -> Bool {
        tags == .labels || !annotation.name.contains("/") || annotations.contains { annotation.name.hasPrefix($0) }
    }

    private func tags(of pod: ClusterObject.Metadata) -> [String] {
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

    /// The tags where nothing is known of a pod but its name; empty: it is none.
    private func tags(ofPod name: String) -> [String] {
        if tags == .labels { return [] }
        return name.isEmpty ? [Self.tag] : [Self.version(ofPod: name, template: nil), Self.tag]
    }

    /// What the name of a pod's controller ends with. The pod's own part of the name comes after it, and that of a
    /// ReplicaSet, which stands between a Deployment and its pods.
    ///
    /// - Parameter template: the ReplicaSet's part, empty without one; nil when nobody says.
    static func version(ofPod name: String, template: String?) -> String {
        var parts = name.split(separator: "-")
        if parts.count > 1 { parts.removeLast() }
        if parts.count > 1, let last = parts.last, template.map({ last == $0 }) ?? isTemplate(last) {
            parts.removeLast()
        }
        return parts.last.map(String.init) ?? name
    }

    /// Whether a part of a name looks like that of a ReplicaSet: the digits of a number of 32 bits, each as one of
    /// these.
    private static func isTemplate(_ part: Substring) -> Bool {
        8...10 ~= part.utf8.count && part.utf8.allSatisfy("456789bcdf".utf8.contains)
    }

    // MARK: Services

    /// What a service registers.
    ///
    /// - Parameters:
    ///   - groups: its addresses and ports, of all objects that have some of them.
    ///   - showsAll: whether it wants addresses told that are not ready.
    ///   - pods: by their names.
    func read(
        _ service: ObjectName, _ groups: [EndpointGroup], showsAll: Bool, pods: (String) -> Pod?
    ) -> CatalogReading {
        var (places, complaints) = ([Place: Offer](), Set<String>())
        for group in groups {
            for port in group.ports {
                guard 1...65_535 ~= port.number else { continue }
                guard let type = Self.type(port) else {
                    let transport = port.transport.isEmpty ? "none" : port.transport
                    complaints.insert("\(service): skipped port \(port.number) with unsupported protocol \(transport)")
                    continue
                }
                for endpoint in group.endpoints where endpoint.isReady || showsAll {
                    // The same may be there twice while it moves from one object to another.
                    let place = Place(endpoint.address, port.number, isDatagram: type == "udp")
                    if let known = places[place], known.type <= type { continue }
                    places[place] = Offer(endpoint: endpoint, type: type)
                }
            }
        }
        var reading = CatalogReading(complaints: complaints.sorted())
        reading.items.reserveCapacity(places.count)
        var ids = Set<String>(minimumCapacity: places.count)
        let extra = InstanceAttributes.extra(kubernetesNamespace: service.namespace)
        for (place, offer) in places.sorted(by: { $0.key < $1.key }) {
            let endpoint = offer.endpoint
            let pod =
                endpoint.pod.isEmpty
                ? nil
                : pods(endpoint.pod).flatMap { pod in
                    // One of the same name may have taken its place.
                    endpoint.targetID.isEmpty || pod.id == endpoint.targetID ? pod : nil
                }
            let plain = "\(endpoint.targetID.isEmpty ? endpoint.address : endpoint.targetID)-\(place.port)"
            let id = [plain, plain + place.suffix, "\(plain)\(place.suffix)-\(place.address)"].first {
                ids.insert($0).inserted
            }
            guard let id else { continue }
            reading.items.append(
                CatalogItem(
                    service: service.name, id: id, endpointType: offer.type,
                    endpoint: HostPort.text(place.address, place.port), tags: pod?.tags ?? tags(ofPod: endpoint.pod),
                    metadata: pod?.metadata, extra: extra, dnsTTL: dnsTTL))
        }
        // Two services may have the same pods, and an address may be in two namespaces.
        reading.mark = "-\(service.name).\(service.namespace)"
        return reading
    }

    private struct Offer {
        let endpoint: Endpoint
        let type: String
    }

    /// Where something listens. The order says who has the plain id when several would have it: a pod may have an
    /// address of each kind, and the same port over TCP and UDP.
    private struct Place: Hashable, Comparable {
        let address: String
        let port: Int
        let isDatagram: Bool

        init(_ address: String, _ port: Int, isDatagram: Bool) {
            self.address = address
            self.port = port
            self.isDatagram = isDatagram
        }

        private var isIPv6: Bool { address.utf8.contains(UInt8(ascii: ":")) }

        var suffix: String { (isIPv6 ? "-ipv6" : "") + (isDatagram ? "-udp" : "") }

        static func < (a: Place, b: Place) -> Bool {
            if a.isIPv6 != b.isIPv6 { return b.isIPv6 }
            if a.isDatagram != b.isDatagram { return b.isDatagram }
            return a.address == b.address ? a.port < b.port : a.address < b.address
        }
    }

    /// Nil for what is neither TCP nor UDP.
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
