import Basics
package import Discovery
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
        /// Whether the registry that gets the instances runs those checks instead.
        var areChecksExternal: Bool = false

        init(_ container: Container, hostAddress: String?, networkOwner: Container?) {
            self.container = container
            self.hostAddress = hostAddress
            self.networkOwner = networkOwner
        }
    }

    /// What happens if the host name resolves to loopback, as it does on Debian.
    enum LoopbackHost: Hashable, Sendable {
        case accepted, reported
        case replaced(by: String)
    }

    /// The host name, used as the prefix of instance IDs.
    package var hostName: String
    /// `-ip`: the address of all published ports.
    var address: String?
    var loopbackHost: LoopbackHost = .reported
    /// `-internal`: registers container ports instead of published ports.
    var isInternal = false
    /// `-explicit`: registers only ports that have a `SERVICE_NAME`.
    var isExplicit = false
    /// `-useIpFromLabel`: the label that has a container's address.
    var addressLabel: String?
    /// Whether a container that is registered at its own IPv4 address gets a second instance for its IPv6 address.
    package var registersBothFamilies = true
    /// The DNS TTL of the instances, in seconds. A shorter health check interval overrides it.
    var dnsTTL = SourceItem.defaultDNSTTL
    /// The prefix of these flags' names, for use in warnings.
    package var flagPrefix = "--catalog-docker-"

    init(hostName: String) { self.hostName = hostName }

    // MARK: Registrations

    /// The suffix of the ID of a dual-stack port's second instance.
    private static let ipv6Suffix = ":ipv6"

    /// Returns the registrations for a container's ports, and any warnings about them.
    func read(_ seen: Observation) -> SourceReading {
        let endpoints = Self.ports(of: seen.container).compactMap { port in endpoint(of: port, seen).map { (port, $0) }
        }
        let isOneOfMany = endpoints.count { !$0.1.addresses.isEmpty } > 1
        var reading = SourceReading()
        for (port, endpoint) in endpoints { add(port, at: endpoint, of: seen, isOneOfMany: isOneOfMany, to: &reading) }
        return reading
    }

    /// Returns the IDs that a stopped container may have been registered under. It no longer has any endpoints.
    func ids(of container: Container) -> Set<String> {
        let ids = Self.ports(of: container).compactMap { id(of: $0, container) }
        return Set(ids + ids.map { $0 + Self.ipv6Suffix })
    }

    /// Returns the instances that have a check of their own. One heartbeat covers both instances of a dual-stack port.
    func checkedItems(_ seen: Observation) -> [SourceItem] {
        let sharingHeartbeats = Self.ports(of: seen.container).compactMap { port in
            ServiceVariables(seen.container, port: port.number).hasTTLCheck
                ? id(of: port, seen.container).map { $0 + Self.ipv6Suffix } : nil
        }
        return read(seen).items.filter { !sharingHeartbeats.contains($0.id) }
    }

    /// Returns the instance ID of a port, or nil if the container's variables exclude the port.
    private func id(of port: Port, _ container: Container) -> String? {
        let variables = ServiceVariables(container, port: port.number)
        let needsName = isExplicit || container.isPodInfra
        guard (variables["ignore"] ?? "").isEmpty, !needsName || !(variables["name"] ?? "").isEmpty else { return nil }
        if let id = variables["id"], !id.isEmpty { return id }
        return "\(hostName):\(container.name):\(port.number)" + (port.transport == "udp" ? ":udp" : "")
    }

    private func add(
        _ port: Port, at endpoint: Endpoint, of seen: Observation, isOneOfMany: Bool, to reading: inout SourceReading
    ) {
        let container = seen.container
        guard let id = id(of: port, container) else { return }
        var variables = ServiceVariables(container, port: port.number)
        _ = variables.take("id")
        var service = variables.take("name")
        // Podman can run a container from a directory, without an image.
        if service.isEmpty {
            service = container.image.isEmpty ? container.name : Self.service(ofImage: container.image)
        }
        if isOneOfMany, !variables.namesPort { service += "-\(port.number)" }
        let isDatagram = port.transport == "udp"
        let tags = Self.tags(variables.take("tags")) + Self.tags(container.commonTags) + (isDatagram ? ["udp"] : [])
        let checkIntervals = [container.healthCheckInterval, variables.checkInterval].compactMap { $0 }

        for (instanceID, address) in zip([id, id + Self.ipv6Suffix], endpoint.addresses) {
            let checkedID = variables.hasTTLCheck ? id : instanceID
            guard !seen.checks.deregistered.contains(checkedID) else { continue }
            let result = seen.checks.byInstance[checkedID]
            // A check of the service itself decides whether a starting container is ready.
            let isChecked: Bool = result != nil || seen.areChecksExternal && variables.checkInterval != nil
            let isStarting: Bool = container.health == "starting" && !isChecked
            let isOutOfService: Bool = container.isPaused || container.health == "unhealthy" || isStarting
            let item = SourceItem(
                service: service, id: instanceID, endpointType: isDatagram ? "udp" : "tcp",
                endpoint: HostPort.text(address, Int(endpoint.port) ?? 0), tags: tags,
                status: isOutOfService ? "OUT_OF_SERVICE" : "UP", metadata: variables.json,
                dnsTTL: checkIntervals.map(SourceItem.dnsTTL).reduce(dnsTTL, min))
            reading.items.append(result.map { item.withHealth(InstanceHealth(results: [$0])) } ?? item)
        }
        guard !seen.checks.deregistered.contains(id) else { return }
        let warnings = [
            endpoint.warning, container.tagProblem.map { "skipped the common tags because the template \($0)" },
            variables.program.map { "\($0) is ignored because regdns does not run commands; use a HEALTHCHECK" },
        ]
        reading.warnings += warnings.compactMap { $0 }.map { "\(id): \($0)" }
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
    package func leftovers(_ listed: [SourceItem], node: String) -> @Sendable (InstanceAttributes) -> Bool {
        let ids = Set(listed.map(\.id))
        let isOld = leftovers(listed)
        return { instance in
            guard instance.id.hasPrefix(node + ":") else { return false }
            let id = String(instance.id.dropFirst(node.count + 1))
            return container(ofID: id) != nil && ids.contains(id) || isOld(instance.service, id)
        }
    }

    /// Like `leftovers(_:node:)`, for a registry whose IDs have no node prefix. Listed instances never match.
    package func leftovers(_ listed: [SourceItem]) -> @Sendable (_ service: String, _ id: String) -> Bool {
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
}
