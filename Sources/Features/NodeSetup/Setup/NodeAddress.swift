import Basics
import DNSClient
import DNSWire
import HealthChecks
import Listening
import NIOCore
import Settings

/// Chooses the IP address of a new node, and the listeners on it.
struct NodeAddress: Sendable {
    let host: String
    /// False if the address is merely the only one that the machine has now.
    private(set) var isChosen: Bool = true

    /// - Parameters:
    ///   - chosen: The value of `--address`.
    ///   - given: The settings of the command, whose listeners may imply the address.
    init(chosen: String?, given: SettingValues) throws(UserError) {
        if let chosen {
            host = try Self.validated(chosen)
            return
        }
        let named: [String] = ["gossip", "http", "dns"].filter { given.entry($0)?.origin != .byDefault }
        let hosts: [String] = named.flatMap { given.endpoints($0) }.map(\.host).filter { !Self.wildcards.contains($0) }
        // A DNS or HTTP port on loopback is for local clients, and says nothing about the cluster's network.
        let implied: String? = given.endpoints("gossip").first?.host
        if let address = hosts.first(where: { $0 == implied || !["127.0.0.1", "::1"].contains($0) }) {
            host = address
            return
        }
        let interfaces: [String] = ((try? System.interfaceAddresses()) ?? []).compactMap(\.ipAddress)
        host = try Self.only(among: interfaces.filter { !ContainerBridges.contain($0) })
        isChosen = false
    }

    /// Returns the one address at which other machines can reach this one, or loopback if there is none.
    static func only(among interfaces: [String]) throws(UserError) -> String {
        let reachable: [String] = interfaces.filter { address in
            address != "::1" && !["127.", "169.254.", "fe80:"].contains(where: address.hasPrefix)
        }
        let ipv4: [String] = reachable.filter { !$0.contains(":") }
        let candidates: [String] = Set(ipv4.isEmpty ? reachable : ipv4).sorted()
        guard candidates.count <= 1 else {
            throw UserError(
                what: "--address", why: "is needed, because this machine has \(candidates.joined(separator: ", "))",
                remedy: "choose the address at which the other nodes reach this one")
        }
        return candidates.first ?? "127.0.0.1"
    }

    var isLoopback: Bool { host == "::1" || host.hasPrefix("127.") }

    func endpoint(_ port: Int) -> String { HostPort.text(host, port) }

    /// Returns the value of a listener: this address, and then the loopback addresses for the machine's own programs.
    func listener(port: Int, local: [String]) -> String {
        ([endpoint(port)] + local.filter { $0 != endpoint(port) }).joined(separator: ",")
    }

    /// Returns a listener for a node that does not run as the service. Several such nodes may share a machine.
    func listener(port: Int) -> String {
        let local: String = HostPort.text("127.0.0.1", port)
        return listener(port: port, local: isLoopback || Self.isInUse(local) ? [] : [local])
    }

    static func isInUse(_ endpoint: String) -> Bool {
        SocketEndpoint.parse(endpoint)?.socketAddress.map(ListenSocket.isInUse) ?? false
    }

    /// Returns whether a listener accepts connections on every interface.
    static func isWildcard(_ listener: String) -> Bool {
        listener.split(separator: ",").contains {
            SocketEndpoint.parse(String($0)).map(\.host).map(wildcards.contains) == true
        }
    }

    private static let wildcards: Set<String> = ["0.0.0.0", "::"]

    private static func validated(_ text: String) throws(UserError) -> String {
        guard IPAddress(text: text) != nil, let address = try? SocketAddress(ipAddress: text, port: 0),
            let host = address.ipAddress, !wildcards.contains(host)
        else {
            throw UserError(
                what: "--address", why: "\(PlainText.quoted(text)) is not the IP address of one interface",
                remedy: "use an address such as 10.0.0.1, and set ports with --dns, --http and --gossip")
        }
        guard !ListenSocket.isMissing(address) else {
            throw UserError(
                what: "--address \(host)", why: ListenSocket.missingReason,
                remedy: "use one of its addresses; behind NAT, add the outer one with --advertise")
        }
        return host
    }
}
