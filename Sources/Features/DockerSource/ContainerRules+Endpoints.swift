/// Decides which ports of a container are registered, and at which addresses.
extension ContainerRules {
    /// A port inside a container.
    struct Port: Comparable {
        /// The engine's name for it, such as `80/tcp`.
        let name: String
        let number: String
        let transport: String

        init(_ name: String) {
            let parts = name.split(separator: "/", maxSplits: 1)
            self.name = name
            number = String(parts.first ?? "")
            transport = parts.count == 2 ? String(parts[1]) : "tcp"
        }

        static func < (a: Port, b: Port) -> Bool {
            (Int(a.number) ?? 0, a.transport) < (Int(b.number) ?? 0, b.transport)
        }
    }

    /// Where clients reach a container's port.
    struct Endpoint {
        /// One address, or an IPv4 and an IPv6 address. Empty if the port cannot be reached.
        var addresses: [String]
        let port: String
        var warning: String?
    }

    /// Returns all ports of a container, sorted by number.
    static func ports(of container: Container) -> [Port] {
        let all = container.network.listedPorts.union(container.exposedPorts).map(Port.init).sorted()
        guard container.network.owner != nil else { return all }
        // Podman lists all ports of a pod for each of its containers. Use those that this container declares, if any.
        let declared = all.filter {
            container.exposedPorts.contains($0.name) || ServiceVariables(container, port: $0.number).namesPort
        }
        return declared.isEmpty ? all : declared
    }

    /// Returns the endpoint to register for a port, or nil if the port is not meant to be registered.
    func endpoint(of port: Port, _ seen: Observation) -> Endpoint? {
        guard var endpoint = networkEndpoint(of: port, seen) else { return nil }
        // As in Registrator, the address of a shared network stack overrides the label.
        let usesOwnerAddress = !endpoint.addresses.isEmpty && endpoint.addresses == seen.networkOwner?.network.addresses
        if !usesOwnerAddress, let label = addressLabel.flatMap({ seen.container.labels[$0] }), !label.isEmpty {
            let address = label.lastIndex(of: "/").map { String(label[..<$0]) } ?? label
            return Endpoint(addresses: [address], port: isInternal ? port.number : endpoint.port)
        }
        if !registersBothFamilies { endpoint.addresses = Array(endpoint.addresses.prefix(1)) }
        return endpoint
    }

    private func networkEndpoint(of port: Port, _ seen: Observation) -> Endpoint? {
        let own = seen.container.network
        let network = seen.networkOwner?.network ?? own
        if network.isHost { return hostEndpoint(ContainerNetwork.Binding(address: "", port: port.number), seen) }
        // Docker reports neither addresses nor ports for a container that shares a network stack. Podman repeats those
        // of the owner.
        let isDockerSidecar = own.owner != nil && own.addresses.isEmpty && own.listedPorts.isEmpty
        if isInternal || isDockerSidecar, !network.addresses.isEmpty {
            return Endpoint(addresses: network.addresses, port: port.number)
        }
        // With slirp4netns and pasta, a container has no address, so even internal clients need the published port.
        if let binding = own.bindings[port.name] ?? network.bindings[port.name] {
            return publishedEndpoint(of: port, binding, in: network, seen)
        }
        if isInternal {
            let warning = "skipped because the container has no IP address and the port is not published"
            return Endpoint(addresses: [], port: port.number, warning: warning)
        }
        // In a network without port mapping, such as macvlan, clients connect to the container directly.
        guard !network.listedPorts.contains(port.name), !network.userNetworkAddresses.isEmpty else { return nil }
        return Endpoint(addresses: network.userNetworkAddresses, port: port.number)
    }

    private func publishedEndpoint(
        of port: Port, _ binding: ContainerNetwork.Binding, in network: ContainerNetwork, _ seen: Observation
    ) -> Endpoint {
        guard address == nil, !network.userNetworkAddresses.isEmpty else { return hostEndpoint(binding, seen) }
        let warning =
            "registered the container's address with host port \(binding.port), as Registrator does; "
            + "set \(flagPrefix)ip or \(flagPrefix)internal"
        return Endpoint(
            addresses: network.userNetworkAddresses, port: binding.port,
            warning: port.number == binding.port ? nil : warning)
    }

    private func hostEndpoint(_ binding: ContainerNetwork.Binding, _ seen: Observation) -> Endpoint {
        guard let address = address ?? (binding.isWildcard ? seen.hostAddress : binding.address) else {
            let warning = "host name \(hostName) does not resolve; set \(flagPrefix)ip"
            return Endpoint(addresses: ["0.0.0.0"], port: binding.port, warning: warning)
        }
        var endpoint = Endpoint(addresses: [address], port: binding.port)
        guard self.address == nil, binding.isWildcard, Self.isLoopback(address) else { return endpoint }
        switch loopbackHost {
        case .accepted: break
        case .replaced(let reachable): endpoint.addresses = [reachable]
        case .reported:
            endpoint.warning =
                "host name \(hostName) resolves to \(address), which other machines cannot reach; set \(flagPrefix)ip"
        }
        return endpoint
    }

    static func isLoopback(_ address: String) -> Bool { address.hasPrefix("127.") || address == "::1" }
}
