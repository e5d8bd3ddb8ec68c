import JSON

/// A container's network mode, addresses and published ports, from the engine's inspect response.
struct ContainerNetwork: Hashable, Sendable {
    /// The host address and port at which a container port is published.
    struct Binding: Hashable, Sendable {
        let address: String
        let port: String

        /// Whether the port is published on all addresses of the host.
        var isWildcard: Bool { ["", "0.0.0.0", "::"].contains(address) }
    }

    /// The container's connection to one network. An address is empty if the network lacks that family.
    private struct Attachment: Hashable, Sendable {
        let name: String
        let networkID: String
        let ipv4: String
        let ipv6: String

        init(_ name: String, _ json: JSONValue) {
            self.name = name
            (networkID, ipv4, ipv6) = (json.text("NetworkID"), json.text("IPAddress"), json.text("GlobalIPv6Address"))
        }
    }

    /// `default`, `bridge`, `host`, `none`, `container:` and an ID, or a network's name or ID. Podman also has
    /// `slirp4netns`, `pasta` and `ns:` with a path, and reports `bridge` for all of its named networks.
    let mode: String
    /// The ports, such as `80/tcp`, in `NetworkSettings.Ports`, whether published or not. Docker omits the ports of
    /// networks that need no port mapping, such as macvlan.
    let listedPorts: Set<String>
    /// The first binding of each published port.
    let bindings: [String: Binding]
    /// The addresses at which other containers reach this one, IPv4 first. There is at most one of each family.
    let addresses: [String]
    /// The addresses in the user-defined network that `mode` selects; empty for all other modes.
    let userNetworkAddresses: [String]

    /// - Parameter settings: The `NetworkSettings` object.
    init(mode: String, settings: JSONValue) {
        self.mode = mode
        let ports = settings.fields("Ports")
        listedPorts = Set(ports.keys)
        bindings = ports.compactMapValues { list in
            list.arrayValue?.first.map { Binding(address: $0.text("HostIp"), port: $0.text("HostPort")) }
        }.filter { !$0.value.port.isEmpty }

        let attachments = settings.fields("Networks").map { Attachment($0.key, $0.value) }.sorted { $0.name < $1.name }
        // Older engines also report the addresses in the default network at the top level.
        let preferred = [Attachment("", settings)] + attachments.filter { $0.name == "bridge" } + attachments
        let ipv4 = preferred.first { !$0.ipv4.isEmpty }?.ipv4 ?? ""
        let withIPv6 = preferred.filter { !$0.ipv6.isEmpty }
        let ipv6 = (withIPv6.first { $0.ipv4 == ipv4 } ?? withIPv6.first)?.ipv6 ?? ""
        addresses = [ipv4, ipv6].filter { !$0.isEmpty }

        let userNetwork = Self.userNetwork(selectedBy: mode, in: attachments)
        userNetworkAddresses = userNetwork.map { [$0.ipv4, $0.ipv6].filter { !$0.isEmpty } } ?? []
    }

    /// Finds a network by its name, its ID or the start of its ID, as `docker run --network` does.
    private static func userNetwork(selectedBy mode: String, in attachments: [Attachment]) -> Attachment? {
        guard !["", "default", "bridge", "host", "none"].contains(mode) else { return nil }
        let selected = attachments.first { $0.name == mode } ?? attachments.first { $0.networkID.hasPrefix(mode) }
        return selected?.name == "bridge" ? nil : selected
    }

    /// Whether the container uses the host's network stack.
    var isHost: Bool { mode == "host" }

    /// The container whose network stack this one shares, as the containers of a Podman pod do.
    var owner: String? { mode.hasPrefix("container:") ? String(mode.dropFirst("container:".count)) : nil }
}
