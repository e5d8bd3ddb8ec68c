import Basics
package import Catalogs
package import RegistryStore

/// Maps containers to registrations by Registrator's rules. Each option names the matching Registrator flag.
package struct ContainerRules: Hashable, Sendable {
    /// A container plus the context needed to register it.
    package struct Observation: Hashable, Sendable {
        let container: Container
        /// The address of this machine; nil when its name does not resolve.
        let hostAddress: String?
        /// The other container whose network stack `container` shares, if any.
        let networkOwner: Container?
        /// The results of the container's `SERVICE_CHECK_*` checks.
        var checks = ContainerChecks.Results()

        init(_ container: Container, hostAddress: String?, networkOwner: Container?) {
            self.container = container
            self.hostAddress = hostAddress
            self.networkOwner = networkOwner
        }
    }

    /// The host name, used as the prefix of instance IDs.
    package var hostName: String
    /// `-ip`: the address of all published ports.
    var address: String?
    /// `-internal`: registers container ports instead of published ports.
    var isInternal = false
    /// `-explicit`: registers only ports that have a `SERVICE_NAME`.
    var isExplicit = false
    /// `-useIpFromLabel`: the label that has a container's address.
    var addressLabel: String?
    /// The DNS TTL of the instances, in seconds. A shorter health check interval overrides it.
    var dnsTTL = CatalogItem.defaultDNSTTL
    /// The prefix of these flags' names, for use in warnings.
    package var flagPrefix = "--catalog-docker-"

    init(hostName: String) { self.hostName = hostName }

    /// A port of a container that others can reach.
    private struct Port {
        /// The port number inside the container.
        let inner: String
        let transport: String
        let binding: Container.Binding
    }

    // MARK: Ports

    /// Returns the registrations for a container's ports, and any warnings about them.
    func read(_ seen: Observation) -> CatalogReading {
        let ports = ports(of: seen.container)
        var reading = CatalogReading()
        for port in ports { add(port, of: seen, isOneOfMany: ports.count > 1, to: &reading) }
        return reading
    }

    /// Returns the IDs that a stopped container may have been registered under. It no longer has published ports.
    func ids(of container: Container) -> Set<String> {
        var rules = self
        rules.isInternal = true
        return Set(rules.read(Observation(container, hostAddress: nil, networkOwner: nil)).items.map(\.id))
    }

    /// Returns the ports to register, sorted by number.
    private func ports(of container: Container) -> [Port] {
        // With host networking nothing is published: exposed ports are reachable directly.
        var bindings: [String: Container.Binding] = [:]
        for port in container.exposedPorts {
            bindings[port] = Container.Binding(address: "0.0.0.0", port: String(port.prefix { $0 != "/" }))
        }
        bindings.merge(container.bindings) { $1 }
        let ports = bindings.map { name, binding in
            let parts = name.split(separator: "/", maxSplits: 1)
            return Port(
                inner: String(parts.first ?? ""), transport: parts.count == 2 ? String(parts[1]) : "tcp",
                binding: binding)
        }
        return ports.filter { isInternal || !$0.binding.port.isEmpty }.sorted {
            (Int($0.inner) ?? 0, $0.transport) < (Int($1.inner) ?? 0, $1.transport)
        }
    }

    // MARK: Registrations

    private func add(_ port: Port, of seen: Observation, isOneOfMany: Bool, to reading: inout CatalogReading) {
        let container = seen.container
        var words = ServiceVariables(container, port: port.inner)
        let ownName = words.take("name")
        guard (words["ignore"] ?? "").isEmpty, !isExplicit || !ownName.isEmpty else { return }
        var service = ownName.isEmpty ? Self.service(ofImage: container.image) : ownName
        if isOneOfMany, !words.namesPort { service += "-\(port.inner)" }
        let isDatagram = port.transport == "udp"
        let tags = Self.tags(words.take("tags")) + Self.tags(container.commonTags) + (isDatagram ? ["udp"] : [])
        var id = words.take("id")
        if id.isEmpty { id = "\(hostName):\(container.name):\(port.inner)" + (isDatagram ? ":udp" : "") }
        guard !seen.checks.deregistered.contains(id) else { return }

        let (address, addressWarning) = address(of: port, seen)
        let number = Int(isInternal ? port.inner : port.binding.port) ?? 0
        let isOutOfService = container.isPaused || container.health == "unhealthy"
        let checkIntervals = [container.healthCheckInterval, words.checkInterval].compactMap { $0 }
        let item = CatalogItem(
            service: service, id: id, endpointType: isDatagram ? "udp" : "tcp",
            endpoint: HostPort.text(address, number), tags: tags, status: isOutOfService ? "OUT_OF_SERVICE" : "UP",
            metadata: words.json, dnsTTL: checkIntervals.map(CatalogItem.dnsTTL).reduce(dnsTTL, min))
        reading.items.append(seen.checks.byInstance[id].map { item.withHealth(InstanceHealth(results: [$0])) } ?? item)
        let portWarnings = [
            addressWarning, container.tagProblem.map { "skipped the common tags because the template \($0)" },
            words.program.map { "\($0) is ignored because regdns does not run commands; use a HEALTHCHECK" },
        ]
        reading.warnings += portWarnings.compactMap { $0 }.map { "\(id): \($0)" }
    }

    /// The last part of an image's name, without its tag and digest.
    private static func service(ofImage image: String) -> String {
        let name = image.split(separator: "/").last ?? ""
        return String(name.prefix { $0 != ":" && $0 != "@" })
    }

    /// Splits at commas. A backslash escapes a comma.
    private static func tags(_ text: String) -> [String] {
        var tags: [String] = []
        var tag = ""
        var rest = text[...]
        while let character = rest.popFirst() {
            if character == "\\", rest.first == "," {
                tag.append(rest.removeFirst())
            } else if character == "," {
                tags.append(tag)
                tag = ""
            } else {
                tag.append(character)
            }
        }
        return (tags + [tag]).filter { !$0.isEmpty }
    }

    // MARK: Stale Registrator entries

    /// `-cleanup`: returns a predicate that matches the stale registrations that Registrator made for this host.
    ///
    /// As in Registrator, a registration is stale if its container no longer has a service of that name. It is also
    /// stale if it duplicates an ID in `listed`, the instances that this source currently provides.
    ///
    /// - Parameter node: This node's name, which prefixes the IDs registered through the Consul API.
    package func leftovers(_ listed: [CatalogItem], node: String) -> @Sendable (InstanceAttributes) -> Bool {
        let ids = Set(listed.map(\.id))
        let isOld = leftovers(listed)
        return { instance in
            guard instance.id.hasPrefix(node + ":") else { return false }
            let id = String(instance.id.dropFirst(node.count + 1))
            return container(ofID: id) != nil && ids.contains(id) || isOld(instance.service, id)
        }
    }

    /// Like `leftovers(_:node:)`, for a registry whose IDs have no node prefix. Listed instances never match.
    package func leftovers(_ listed: [CatalogItem]) -> @Sendable (_ service: String, _ id: String) -> Bool {
        let known = Set(listed.compactMap { item in container(ofID: item.id).map { [item.service, $0] } })
        return { service, id in container(ofID: id).map { !known.contains([service, $0]) } ?? false }
    }

    /// Returns the container name in a generated ID; nil for other IDs, such as those from `SERVICE_ID`.
    private func container(ofID id: String) -> String? {
        guard id.hasPrefix(hostName + ":") else { return nil }
        var parts = id.dropFirst(hostName.count + 1).split(separator: ":", omittingEmptySubsequences: false)
        // A generated ID is `HOST:CONTAINER:PORT`, optionally followed by `:udp`.
        if parts.count == 3, parts[2] == "udp" { parts.removeLast() }
        guard parts.count == 2, parts[0].utf8.count > 1, !parts[1].isEmpty, parts[1].utf8.allSatisfy({ 48...57 ~= $0 })
        else { return nil }
        return String(parts[0])
    }

    // MARK: Addresses

    /// Whether the rules may need the host's address.
    var needsHostAddress: Bool { address == nil && !isInternal }

    /// Returns the address to register for a port, and a warning if it may be wrong.
    private func address(of port: Port, _ seen: Observation) -> (address: String, addressWarning: String?) {
        let container = seen.container
        if let owner = seen.networkOwner { return (owner.ownAddress, nil) }
        if let label = addressLabel.flatMap({ container.labels[$0] }), !label.isEmpty {
            return (label.lastIndex(of: "/").map { String(label[..<$0]) } ?? label, nil)
        }
        if isInternal { return (container.ownAddress, nil) }
        if let address { return (address, nil) }
        guard ["default", "bridge", "host"].contains(container.networkMode) else {
            let isRemapped = port.inner != port.binding.port
            let addressWarning =
                "registered the container's address with host port \(port.binding.port), as Registrator does"
            return (
                container.networkAddresses[container.networkMode] ?? "",
                isRemapped ? addressWarning + "; set \(flagPrefix)ip or \(flagPrefix)internal" : nil
            )
        }
        guard ["", "0.0.0.0"].contains(port.binding.address) else { return (port.binding.address, nil) }
        guard let hostAddress = seen.hostAddress else {
            return ("0.0.0.0", "host name \(hostName) does not resolve; set \(flagPrefix)ip")
        }
        return (hostAddress, nil)
    }
}
