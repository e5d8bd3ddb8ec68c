import HTTPClient
package import RegistryClient
package import Settings

extension APIClient {
    /// Creates a client that fails over between `servers`.
    ///
    /// - Parameters:
    ///   - token: The bearer token, or nil to send none.
    ///   - recipients: The only servers that get the token, or nil for all.
    ///   - certificates: The TLS files used for `https` servers.
    ///   - renewToken: See `RegdnsClient.Settings.renewToken`.
    package init(
        servers: [ServerURL], token: String?, for recipients: [ServerURL]? = nil, certificates: CertificateFiles,
        renewToken: BearerToken.Renewer? = nil
    ) throws(UserError) {
        if let token, !ServerLink.isToken(token) {
            throw UserError(what: "--token", why: "is not a valid token", remedy: "use a single line of ASCII text")
        }
        // Load the certificates only if needed, because the system's CA bundle is large.
        let tls = servers.contains { $0.origin.isSecure } ? try certificates.clientTLS() : nil
        let bearer = BearerToken(token, renewedBy: renewToken)
        let clients = servers.map { server in
            ServerClient(
                server: server, sharing: recipients?.contains(server) == false ? BearerToken(nil) : bearer, tls: tls)
        }
        guard let first = clients.first else {
            throw UserError(
                what: "--server", why: "no server is given", remedy: "use a URL such as \(ServerURL.defaultText)")
        }
        self.init(http: ServerPool(first, others: Array(clients.dropFirst())))
    }

    /// A client for the same servers whose requests select `namespace`. Nil selects the token's own namespace.
    package func selecting(namespace: String?) -> APIClient { changingClients { $0.namespace = namespace } }

    /// A copy whose reads of a service make this machine one of its clients.
    package var countingAsClient: APIClient { changingClients { $0.userAgent = "regdns-client" } }

    func changingClients(_ change: (inout ServerClient) -> Void) -> APIClient {
        let current = http.current
        let clients = ([current] + http.clients.filter { $0.server != current.server }).map { client in
            var client = client
            change(&client)
            return client
        }
        return APIClient(http: ServerPool(clients[0], others: Array(clients.dropFirst())))
    }
}
