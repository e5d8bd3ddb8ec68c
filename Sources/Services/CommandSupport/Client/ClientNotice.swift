import Basics
import Files
package import RegistryClient
import ServerRuntime
package import Settings
import TLS

extension UserError {
    /// Converts a client library error and adds advice on how to fix it.
    package init(_ error: RegdnsError) {
        let hasResponse = error.status != nil
        let remedy =
            error.needsServerUpgrade
            ? "upgrade the server, or select an upgraded node with --server"
            : Self.clientFileRemedy(for: error) ?? error.tlsCause.map(Self.remedy(for:)) ?? Self.remedy(for: error)
        self.init(hasResponse ? .refused : .unreachable, what: error.subject, why: error.why, remedy: remedy)
    }

    /// Explains why `client.yaml` did not help, if that is the likely cause.
    private static func clientFileRemedy(for error: RegdnsError) -> String? {
        let environment: [String: String] = ProcessEnvironment.environment
        if error.status == nil, error.tlsCause == nil || error.tlsCause == .peerUsesPlaintext,
            let file = try? ClientFile.find(),
            !error.servers.isEmpty, Set(error.servers).isSubset(of: file.servers.map(\.description))
        {
            return "start or restart the node, or check the servers in \(file.path)"
        }
        if error.status == 401 || error.status == 403 && !isLimit(error), let file = try? ClientFile.find(),
            file.token != nil, environment[ClientVariables.token, default: ""].isEmpty,
            file.servers.contains(where: { error.servers.contains("\($0)") })
        {
            return "check the token in \(file.path), or pass another with --token or --token-file"
        }
        guard error.status == 401 || [.peerRequiresTLS, .untrustedCertificate].contains(error.tlsCause) else {
            return nil
        }
        guard let file = try? ClientFile.find() else {
            guard environment[ClientVariables.clientConfig] == nil, FileStatus(ClientFile.systemPath) != nil else {
                return nil
            }
            return "run the command with sudo, because only root can read \(ClientFile.systemPath), or pass your own "
                + "credentials"
        }
        guard error.status == 401, file.token != nil, !file.servers.contains(where: { error.servers.contains("\($0)") })
        else { return nil }
        return "pass a valid token with --token or --token-file; the one in \(file.path) is only for the servers "
            + "listed there"
    }

    private static func isLimit(_ error: RegdnsError) -> Bool {
        ["exceeds the limit", "has reached its limit"].contains(where: error.why.contains)
    }

    private static func remedy(for cause: TLSFailureCause) -> String {
        switch cause {
        case .peerUsesPlaintext: "use an http:// URL in --server"
        case .peerRequiresTLS: "use an https:// URL in --server, with --cacert if a private CA signed the certificate"
        case .untrustedCertificate: "pass the CA that signed it with --cacert or \(ClientVariables.authorities)"
        case .certificateOutsideValidity: "renew the server's certificate, or check the clock of this machine"
        case .hostMismatch: "use a host name or address from the certificate in --server"
        case .clientCertificateRequired: "pass a client certificate with --cert and --key"
        case .certificateRejected:
            "pass a valid client certificate, signed by the server's --tls-client-ca, with --cert"
        }
    }

    private static func remedy(for error: RegdnsError) -> String {
        switch error.status {
        case nil:
            error.servers.contains { $0.hasPrefix("https:") }
                ? "check that the server in --server is running, and check --cacert, --cert and --key"
                : "start a server with 'regdns serve', or select another with --server"
        case let status? where status < 300: "check that --server is the HTTP port of an up-to-date regdns server"
        case 301, 308: "use an https:// URL in --server, because this server requires HTTPS"
        case 401: "pass a valid token with --token or --token-file"
        case 403 where isLimit(error): "remove some entries, or raise the server's limit"
        case 403: "use a token that has this permission, or check --server"
        case 409: "run 'regdns status' to see how the server is configured"
        case 404, 410: "run 'regdns list' to see what is registered"
        case 429: "try again later"
        case let status? where status >= 500: "check the server's log and 'regdns status'"
        default: "correct the request"
        }
    }
}

/// Runs a request of the client library and converts its error.
package func withUserError<Result>(
    _ request: () async throws(RegdnsError) -> Result
) async throws(UserError) -> Result {
    do throws(RegdnsError) {
        return try await request()
    } catch {
        throw UserError(error)
    }
}

/// Reports the client library's automatic actions, such as failover and re-registration, on standard error.
enum ClientNotice {
    static func report(_ notice: RegdnsNotice) {
        if let line = line(notice) { StandardStreams.printError(line) }
    }

    private static func line(_ notice: RegdnsNotice) -> String? {
        let failure = notice.failure.map { UserError($0) }
        func withRemedy(_ remedy: String) -> String? { failure?.with(remedy: remedy).description }
        switch notice.kind {
        case .failedOver: return withRemedy("failing over to \(notice.server)")
        case .missedChanges:
            return withRemedy("failing over to \(notice.server); changes may be missing, so run 'regdns list'")
        case .waiting: return failure.map { "\($0) (retrying)" }
        case .recovered:
            return notice.id.map { "regdns: \($0): the server is reachable again and the instance is registered" }
        case .registeredAgain:
            return notice.id.map { "regdns: \($0): the registration was lost; registering again" }
        case .deregistrationFailed: return withRemedy("the instance is removed when its lease expires")
        case .replacedInstance: return PlainText.oneLine("regdns: \(notice); use different IDs to register both")
        case .idTaken:
            return failure.map {
                UserError(what: notice.id ?? "", why: $0.why, remedy: "waiting until the ID is free").description
            }
        default: return PlainText.oneLine("regdns: \(notice)")
        }
    }
}
