import DNSServer
import DNSWire
import RegistryStore
import Synchronization

/// Resolves the names of the cluster domain from a `ClusterIndex`.
///
/// The lock is held only to find a service, and its records are computed from a copy.
final class ClusterRecords: RecordProvider {
    private let domain: OwnerName
    private let index = Mutex(ClusterIndex())
    private let loaded = Atomic(false)

    /// The version of the Kubernetes DNS specification that the names follow, and the TTL of its record.
    private static let version = ProvidedRecord.text("1.1.0", ttl: 28_800)
    /// The scope of the responses that never change.
    private static let fixedScope = ChangeScope("fixed")

    init(domain: OwnerName) { self.domain = domain }

    /// Whether the first lists are complete. Until then, no name resolves.
    var isLoaded: Bool { loaded.load(ordering: .acquiring) }

    func markLoaded() { loaded.store(true, ordering: .releasing) }

    func read<Result: Sendable>(_ body: (ClusterIndex) -> Result) -> Result { index.withLock { body($0) } }

    /// Changes the index, and returns the scopes that the caller must invalidate.
    func update(_ body: (inout ClusterIndex) -> Void) -> Set<ChangeScope> {
        index.withLock { index in
            body(&index)
            return index.takeChangedScopes()
        }
    }

    // MARK: RecordProvider

    func find(_ labels: [String], type: RRType) -> ProvidedAnswer {
        func fixed(_ content: ProvidedAnswer.Content) -> ProvidedAnswer { .init(content, scope: Self.fixedScope) }
        guard isLoaded else { return fixed(.notLoaded) }
        switch (labels.last, labels.count) {
        case ("dns-version", 1): return fixed(.records(type == .txt ? [Self.version] : []))
        case ("dns-version", _): return fixed(.missing(labelCount: 2))
        case ("svc", 1), ("pod", 1): return fixed(.records([]))
        case ("svc", _): return findService(labels, type: type)
        case ("pod", _): return ProvidedAnswer(findPod(labels, type: type), scope: ClusterIndex.namespaceScope)
        default: return fixed(.missing(labelCount: 1))
        }
    }

    func service(of labels: [String]) -> String? { labels.last == "svc" ? labels.dropLast(2).last : nil }

    /// Looks up a name at or below `NAMESPACE.svc`.
    private func findService(_ labels: [String], type: RRType) -> ProvidedAnswer {
        let namespace = labels[labels.count - 2]
        let name = labels.dropLast(2).last.map { ObjectName(namespace: namespace, name: $0) }
        let (hasNamespace, records) = read { ($0.hasNamespace(namespace), name.flatMap($0.records(of:))) }
        guard hasNamespace, let name else {
            return ProvidedAnswer(
                hasNamespace ? .records([]) : .missing(labelCount: 2), scope: ClusterIndex.namespaceScope)
        }
        let content = records?.find(labels.dropLast(ServiceRecords.labelCount), type: type, in: domain)
        return ProvidedAnswer(content ?? .missing(labelCount: ServiceRecords.labelCount), scope: ChangeScope(name))
    }

    /// Looks up a name at or below `NAMESPACE.pod`. Any address resolves, whether or not a pod has it.
    private func findPod(_ labels: [String], type: RRType) -> ProvidedAnswer.Content {
        let namespace = labels[labels.count - 2]
        guard read({ $0.mayHaveNamespace(namespace) }) else { return .missing(labelCount: 2) }
        guard let label = labels.dropLast(2).last else { return .records([]) }
        guard let address = IPAddress(dashed: label) else { return .missing(labelCount: 3) }
        guard labels.count == 3 else { return .missing(labelCount: 4) }
        return .records(address.type == type ? [.address(address.host)] : [])
    }

    func pointers(to host: ServiceHost) -> (targets: [OwnerName], scope: ChangeScope)? {
        guard isLoaded, let address = host.address, address.host == host else { return nil }
        let services = read { $0.services(with: address) }
        // A cluster IP may also be an endpoint of another service, but it points only to its own.
        var targets = services.filter { $0.service.clusterIPs.contains(address) }.compactMap { $0.name(in: domain) }
        // A pod with a host name points only to that, even if other services select it too (specification, §2.4.3).
        for hasHostname in [true, false] where targets.isEmpty {
            targets = services.flatMap { $0.endpointNames(with: address, hasHostname: hasHostname, in: domain) }
        }
        return targets.isEmpty ? nil : (targets, ChangeScope(address))
    }

    func explain(_ labels: [String]) -> String {
        guard isLoaded else { return "The Kubernetes services have not been listed yet." }
        if labels == ["dns-version"] { return "This name has the version of the Kubernetes DNS specification." }
        guard let kind = labels.last, kind == "svc" || kind == "pod", let namespace = labels.dropLast().last else {
            let suffix = domain.textWithoutFinalDot
            return "Names have the form SERVICE.NAMESPACE.svc.\(suffix) or ADDRESS.NAMESPACE.pod.\(suffix)."
        }
        guard read({ $0.mayHaveNamespace(namespace) }) else { return "There is no Kubernetes namespace \(namespace)." }
        guard let label = labels.dropLast(2).last else { return "This name is the Kubernetes namespace \(namespace)." }
        if kind == "pod" { return "A pod name resolves to the address in its first label, such as 10-0-0-1." }
        let name = ObjectName(namespace: namespace, name: label)
        return read { $0.records(of: name) }?.summary ?? "There is no Kubernetes service \(name)."
    }
}
