import APISupport
import Basics
import FeatureAPI
import HTTPClient
import HTTPServer
import RegistryService
import ServerRuntime
import Settings
import Synchronization
import TLS

/// What this node can tell a joining node about itself and its cluster.
final class InvitingNode: ServerPart {
    /// The most members that a joining node receives. It learns the others by gossip.
    static let maxPeers: Int = 8

    let name: String
    /// Nil without gossip.
    let cluster: (any Cluster)?
    private let plan: ServerPlan
    private let values: Mutex<SettingValues>
    private let authorities: Mutex<[ExpiringCredential]> = Mutex([])

    init(_ values: SettingValues, plan: ServerPlan, cluster: (any Cluster)?) {
        name = plan.runtime.node
        self.cluster = cluster
        self.plan = plan
        self.values = Mutex(values)
        reload()
    }

    /// The CAs in `--tls-ca`, unless the listeners report them because they issue the node's certificate.
    var credentials: [ExpiringCredential] { authorities.withLock { $0 } }

    func reload() {
        let values: SettingValues = values.withLock { $0 }
        guard values.value(HTTPSettings.tlsCertificate) != nil, let path = values.value(HTTPSettings.tlsCA) else {
            return
        }
        // An invalid file is reported when an invitation needs it.
        let found: [ExpiringCredential]? = try? TLSMaterial(authorities: NodeCertificates.read(path)?.pem)
            .credentials(certificate: "", bundle: "--tls-ca \(path)")
        authorities.withLock { $0 = found ?? [] }
    }

    func prepare(_ change: SettingChange) -> SettingChange.Step? { { self.values.withLock { $0 = change.values } } }

    /// Throws unless a node that joins would be a secure member of this node's cluster.
    func checkCanInvite() async throws(APIError) {
        let values: SettingValues = values.withLock { $0 }
        var missing: [String] = []
        if plan.http.tls == nil { missing.append("TLS") }
        if values.value(HTTPSettings.tlsCA) == nil { missing.append("--tls-ca") }
        if plan.isOpen || values.entry("operator-token-file") == nil { missing.append("--auth with an operator token") }
        if cluster == nil, !plan.store.isExternal { missing.append("--gossip") }
        if (try? await cluster?.control.keys().keys.isEmpty) == true { missing.append("a gossip key") }
        guard missing.isEmpty else {
            throw APIError(
                .conflict, "This node cannot invite others",
                detail: "it needs \(missing.joined(separator: ", ")), which 'regdns init' sets up")
        }
        guard cluster?.hasLeft != true else {
            throw APIError(.conflict, "This node cannot invite others", detail: "it has left the cluster")
        }
    }

    /// Returns the certificates in `--tls-ca`.
    func authority() throws(APIError) -> CertificateBundle {
        guard let path = values.withLock({ $0.value(HTTPSettings.tlsCA) }) else {
            throw APIError(.notFound, "This node has no CA", detail: "--tls-ca is not set")
        }
        guard let bundle = NodeCertificates.read(path) else {
            throw APIError(.conflict, "This node has no CA", detail: "--tls-ca is not a readable certificate file")
        }
        return bundle
    }

    /// The HTTP port as other machines reach it.
    ///
    /// - Parameter call: A request to this node, which shows the port if the kernel has chosen it.
    private func origin(of call: HTTPCall) -> HTTPOrigin {
        let endpoints: [SocketEndpoint] = plan.http.endpoints
        let endpoint: SocketEndpoint? =
            endpoints.first { $0.host == plan.gossipAddress } ?? endpoints.first { !$0.isLoopback } ?? endpoints.first
        let specific: String? = endpoint.flatMap { ["0.0.0.0", "::"].contains($0.host) ? nil : $0.host }
        let port: Int? = endpoint.flatMap { $0.port == 0 ? nil : $0.port }
        return HTTPOrigin(
            host: plan.advertisedAddress ?? specific ?? plan.agentAddress,
            port: port ?? call.authority.split(separator: ":").last.flatMap { Int($0) } ?? 443, isSecure: true)
    }

    /// Returns the address for an invitation. Throws if no joining node could verify this node's certificate there.
    ///
    /// - Parameter chosen: The address that the operator has named.
    func invitationOrigin(chosen: HTTPOrigin?, call: HTTPCall) throws(APIError) -> HTTPOrigin {
        let certificates: NodeCertificates
        do throws(UserError) {
            certificates = try NodeCertificates(values.withLock { $0 })
        } catch {
            throw APIError(.conflict, "This node cannot read its own settings", detail: error.summary)
        }
        let origin: HTTPOrigin = chosen ?? origin(of: call)
        guard let (host, port) = origin.hostAndPort, !certificates.covers(host) else { return origin }
        if chosen == nil, let name = certificates.hostName { return HTTPOrigin(host: name, port: port, isSecure: true) }
        throw APIError(
            .conflict, "This node cannot invite others",
            detail: "its certificate does not contain \(host); add that to --tls-name, or to the --tls-cert certificate"
        )
    }

    /// Returns the running members, with this node first.
    func members() async throws(APIError) -> [ClusterMember] {
        guard let cluster else { return [] }
        guard let all = try? await cluster.control.members() else { throw Self.unavailable }
        let running: [ClusterMember] = all.filter { $0.state == .alive || $0.state == .suspect }
        return running.filter(\.isSelf) + running.filter { !$0.isSelf }
    }

    /// Returns everything that a joining node receives, apart from its name.
    func admission(among members: [ClusterMember], call: HTTPCall) async throws(APIError) -> Admission {
        var admission: Admission
        do throws(UserError) {
            admission = try Admission(values.withLock { $0 })
        } catch {
            throw APIError(.conflict, "This node cannot read its own settings", detail: error.summary)
        }
        admission.issuer = name
        // The joining node makes this file public, so a key in it must stay out.
        admission.files[HTTPSettings.tlsCA.spec.name] = [Admission.File(content: try authority().pem)]
        if let cluster {
            guard let keys = await cluster.gossipKeys() else { throw Self.unavailable }
            admission.gossipKeys = keys
        }
        let peers: [ClusterMember] = Array(members.filter { $0.role == "regdns" }.prefix(Self.maxPeers))
        admission.peers = peers.map(\.address)
        admission.servers =
            ["\((try? invitationOrigin(chosen: nil, call: call)) ?? origin(of: call))"]
            + peers.filter { !$0.isSelf }.compactMap(Self.url)
        return admission
    }

    private static func url(of member: ClusterMember) -> String? {
        // The gossip tag "a" holds the member's HTTP port.
        guard let port = member.tags.first(where: { $0.name == "a" }).flatMap({ Int($0.value) }),
            let host = SocketEndpoint.parse(member.address)?.host
        else { return nil }
        return "https://" + HostPort.text(host, port)
    }

    private static let unavailable: APIError = APIError(
        .serviceUnavailable, "The cluster is not available", detail: "the server is starting or shutting down")
}
