import Basics
import Files
import HTTPClient
import JSON
import NIOHTTP1
import Settings
import TLS

/// Exchanges an invitation for an `Admission`, over a connection that the pinned CA has verified.
struct JoinClient: Sendable {
    private static let maxAuthorityBytes: Int = 1 << 20

    private let token: InvitationToken
    private let agent: HTTPAgent

    /// Downloads the CA without trusting the server, and compares it with the pin. Nothing secret is sent.
    ///
    /// - Parameter identity: A client certificate, for a server with `--tls-client-ca`.
    init(_ token: InvitationToken, identity: CertificateFiles) async throws(UserError) {
        var watched = WatchedFiles()
        var material: TLSMaterial = try identity.read(&watched)
        func agent(verifies: Bool, maxBodyBytes: Int) throws(UserError) -> HTTPAgent {
            do {
                let tls = try ClientTLS(material, protocols: ["http/1.1"], verifiesServer: verifies)
                return HTTPAgent(
                    token.node, tls: tls, settings: .init(maxIdleConnections: 0, maxBodyBytes: maxBodyBytes))
            } catch {
                throw identity.error(error)
            }
        }
        let reply: HTTPReply = try await Self.send(
            HTTPRequest(.GET, AdmissionAPI.authorityPath),
            with: agent(verifies: false, maxBodyBytes: Self.maxAuthorityBytes))
        guard let pem = (try? JSONValue.parse(reply.body))?.text("pem"),
            let bundle = CertificateBundle(pem: Array(pem.utf8)), InvitationToken.pin(of: bundle.der) == token.pin
        else {
            throw UserError(
                .refused, what: "server \(token.node)",
                why: "does not have the CA that the invitation pins, so the invitation was not sent",
                remedy: "check that this is the node that issued it, or create a new one with 'regdns invite'")
        }
        material.authorities = bundle.pem
        self.token = token
        self.agent = try agent(verifies: true, maxBodyBytes: 64 << 20)
    }

    /// - Parameter mayRename: Whether the cluster may choose another name if this one is taken.
    func redeem(node: String, address: String, mayRename: Bool) async throws(UserError) -> Admission {
        let body: JSONValue = [
            "secret": .string(HexText.lower(token.secret)), "node": .string(node), "address": .string(address),
            "may_rename": .bool(mayRename),
        ]
        let request = HTTPRequest(
            .POST, AdmissionAPI.path, headers: ["Content-Type": "application/json"], body: body.serialized())
        let reply: HTTPReply = try await Self.send(request, with: agent)
        let json: JSONValue = (try? JSONValue.parse(reply.body)) ?? .null
        if reply.status == 200, let admission = Admission(json: json) { return admission }
        let message: String = json.member("Error")?.stringValue ?? "unexpected response with status \(reply.status)"
        let remedy: String =
            switch reply.status {
            case 403: "create a new one with 'regdns invite'"
            case 409 where message.contains("name"): "choose another with --node, or wait until that member has failed"
            case 429: "try again later"
            default: "check that node's log and 'regdns status'"
            }
        throw UserError(
            .refused, what: "server \(token.node)",
            why: ([message] + reply.headers["Error-Detail"]).joined(separator: ": "), remedy: remedy)
    }

    /// Returns the use that `admission` took, so that the same invitation works again. Returns false if that failed.
    func release(_ admission: Admission) async -> Bool {
        guard let file = admission.files["operator-token-file"]?.first,
            let secret = try? TextDecoder.secret(file.content)
        else { return false }
        let parts: [String] = [admission.invitation, "admitted", admission.node].map(PercentEncoding.part)
        let request = HTTPRequest(
            .DELETE, ([InvitationAPI.path] + parts).joined(separator: "/"),
            headers: ["Authorization": "Bearer " + String(decoding: secret, as: UTF8.self)])
        return (try? await Self.send(request, with: agent))?.status == 200
    }

    private static func send(_ request: HTTPRequest, with agent: HTTPAgent) async throws(UserError) -> HTTPReply {
        var request: HTTPRequest = request
        request.timeouts.total = .seconds(30)
        do {
            return try await agent.send(request)
        } catch {
            let remedy: String =
                switch error.tlsCause {
                case .hostMismatch: "create the invitation with --address and a name from that node's certificate"
                case .certificateOutsideValidity: "check the clocks of both machines"
                case .clientCertificateRequired, .certificateRejected: "pass a client certificate with --cert and --key"
                case .untrustedCertificate: "check that this is the node that issued the invitation, and its --tls-ca"
                default: "check that the node that issued the invitation is running, and that its HTTP port is open"
                }
            throw UserError(.unreachable, what: "server \(agent.origin)", why: error.why, remedy: remedy)
        }
    }
}
