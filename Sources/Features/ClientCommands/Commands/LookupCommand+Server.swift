import Basics
import CommandSupport
import DNSClient
import HTTPClient
import ServerRuntime
import Settings

extension LookupCommand {
    /// Whether the query goes to the HTTP port of the client's server, because no option selects a DNS server.
    var usesHTTPPort: Bool { dns == nil && !tls && !https && client.selectsServers }

    /// Whether the client's server can be taken for the one that gets the DNS query. The default one cannot if an
    /// option selects another DNS server.
    var knowsAPIServer: Bool { dns == nil || client.selectsServers }

    /// Warns about each option that does not apply to the selected server.
    ///
    /// - Parameter usesAPI: Whether the HTTP API was asked for a service's DNS name.
    func warnAboutUnusedOptions(usesAPI: Bool) {
        func warn(_ options: [(flag: String, value: String?)], _ text: String) {
            for option in options where option.value != nil {
                StandardStreams.printError("regdns: \(option.flag): has no effect \(text)")
            }
        }
        let isEncrypted = tls || https || dns?.contains("://") == true
        let plain = "on a plain DNS query; add --tls or --https"
        if !isEncrypted { warn([("--server-name", serverName)], plain) }
        if usesAPI { return }
        warn([("--namespace", client.namespace)], "on a DNS query; query a name in the namespace's domain instead")
        if usesHTTPPort { return }
        if !isEncrypted { warn([("--cacert", client.cacert), ("--cert", client.cert), ("--key", client.key)], plain) }
        warn([("--token", client.token), ("--token-file", client.tokenFile)], "on a DNS query; add --explain")
        if dns != nil || tls {
            warn([("--server", client.servers.first)], "with \(dns == nil ? "--tls" : "--dns"); use only one of them")
        }
    }

    /// The server that `--dns`, `--tls`, `--https` and `--server-name` select, or nil for plain DNS.
    func encryptedServer() throws(UserError) -> UpstreamAddress? {
        if tls, https {
            throw UserError(what: "--tls", why: "cannot be combined with --https", remedy: "use only one of them")
        }
        guard let text = try encryptedServerText() else { return nil }
        do {
            return try UpstreamAddress(parsing: text)
        } catch {
            throw UserError(
                what: dns == nil ? "--server" : "--dns", why: "\(PlainText.quoted(dns ?? text)) \(error.why)",
                remedy: "use \(error.expected)")
        }
    }

    /// The options, rewritten as a `tls://` or `https://` address.
    private func encryptedServerText() throws(UserError) -> String? {
        let scheme = tls ? "tls" : https ? "https" : nil
        let url: String
        if let dns, let separator = dns.firstRange(of: "://") {
            if let scheme, dns[..<separator.lowerBound].lowercased() != scheme {
                throw UserError(
                    what: "--dns", why: "\(PlainText.quoted(dns)) does not match --\(scheme)",
                    remedy: "use an address that starts with \(scheme)://")
            }
            url = dns
        } else if let scheme {
            url = https && dns == nil ? try queryURLOfAPIServer() : "\(scheme)://\(dns ?? "127.0.0.1")"
        } else {
            return nil
        }
        guard let serverName else { return url }
        guard UpstreamAddress.isServerName(serverName) else {
            throw UserError(
                what: "--server-name", why: "\(PlainText.quoted(serverName)) is not a host name or an IP address",
                remedy: "use a name from the server's certificate")
        }
        guard !url.contains("#") else {
            throw UserError(
                what: "--server-name", why: "cannot be combined with '#NAME' in --dns", remedy: "use only one of them")
        }
        return "\(url)#\(serverName)"
    }

    /// The `/dns-query` route on the HTTP port of the first server in `--server`.
    private func queryURLOfAPIServer() throws(UserError) -> String {
        guard let url = try client.serverURLs().first, url.origin.isSecure else {
            throw UserError(
                what: "--https", why: "needs an https:// URL",
                remedy: "add --dns https://HOST:PORT/dns-query, or select a server that uses TLS with --server")
        }
        return "\(url)/dns-query"
    }
}
