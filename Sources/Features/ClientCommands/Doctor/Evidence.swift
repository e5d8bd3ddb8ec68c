import DNSClient
import DNSWire
import NIOCore
import Settings

/// Everything that `regdns doctor` has observed.
struct Evidence: Sendable {
    enum Identity: Equatable, Sendable {
        case regdns(version: String, domain: OwnerName?)
        case other
        case silent(why: String)

        var isRegdns: Bool { if case .regdns = self { true } else { false } }
    }

    /// The name whose addresses prove that a lookup has reached regdns.
    struct TestName: Sendable {
        let name: OwnerName
        var expected = AddressResponse(addresses: [ProbeName.address])
        /// False for a real name, which is needed outside the registry's domains and with older servers.
        var isProbe: Bool = true
    }

    /// The observations about the name on the command line.
    struct Subject: Sendable {
        /// With the domain, if the command line had only a service.
        let name: OwnerName
        /// Nil if regdns is not directly reachable.
        var direct: AddressResponse?
        /// The responses of the regdns nodes that the machine uses.
        var atNodes: [SocketAddress: AddressResponse] = [:]
        var lookups = SystemLookups()
        /// The name on the command line, if only `name` resolves.
        var unresolvedShortName: OwnerName?
        var hostsFileLine: Int?
        /// Why the server has no address for it.
        var explanation: [String] = []
    }

    let machine: MachineResolver
    /// Nil if the server's HTTP port is unknown.
    var health: Result<ServerHealth, UserError>?
    /// Whether the user has selected the HTTP port.
    let isServerSelected: Bool
    /// Whether the user has selected the DNS port.
    let isAddressSelected: Bool
    /// Where regdns may be, in order of preference.
    var candidates: [SocketAddress] = []
    var identities: [SocketAddress: Identity] = [:]
    /// The domain of the test name.
    var domain: OwnerName = .root
    var test = TestName(name: .root)
    var testResponses: [SocketAddress: AddressResponse] = [:]
    var testLookups = SystemLookups()
    /// The responses for an external name that is in no cache.
    var externalResponses: [SocketAddress: AddressResponse] = [:]
    var isServerLocal: Bool = false
    var servesTCP: Bool = false
    var subject: Subject?

    /// The DNS address of regdns, if it is directly reachable.
    var server: SocketAddress? { candidates.first(where: isRegdns) }

    /// Whether `server` merely runs on this machine, so that the machine's resolver may lead to another one.
    var isServerGuessed: Bool {
        guard let server, !isServerSelected, !isAddressSelected else { return false }
        return !machine.servers.contains(server)
    }

    func isRegdns(_ address: SocketAddress) -> Bool { identities[address]?.isRegdns == true }
}
