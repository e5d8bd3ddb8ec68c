import Basics
import CommandSupport
import Files
import HTTPClient
import JSON
import ServerRuntime
import Settings
import TLS

/// The `client.yaml` that `regdns token --client-config` writes. Of the CLI's own settings, it gets only the servers
/// and the CA.
struct IssuedClientFile {
    let path: String
    /// Selects the servers and the CA.
    let client: ClientOptions

    func write(token: String) async throws(UserError) {
        let exists: Bool = path != "-" && FileStatus(path) != nil
        // A mistyped path must not destroy a key, or the operator's own file.
        if exists {
            let old: ClientFile? = try? ClientFile.read(path)
            guard let old, old.jwtSecretFile == nil, old.token.map({ (try? SignedToken($0)) != nil }) ?? true else {
                throw UserError(
                    what: "--client-config \(path)", why: "exists, and is not a file that this command wrote",
                    remedy: "choose a new file")
            }
        }
        var file = ClientFile(path: path)
        file.token = token
        file.authorities = try authorities()
        file.servers = try await servers()
        try SecretOutput.write(String(file.text.dropLast()), to: path, replacing: exists, flag: "--client-config")
    }

    private func authorities() throws(UserError) -> String? {
        var watched = WatchedFiles()
        let files: CertificateFiles = try client.certificates()
        guard let pem = try files.read(&watched).authorities, let source = files.authorities else { return nil }
        guard let bundle = CertificateBundle(pem: pem) else {
            throw UserError(
                what: "\(source.location) \(source.path)", why: "does not contain a valid certificate",
                remedy: "expected a CA bundle (PEM)")
        }
        return String(decoding: bundle.pem, as: UTF8.self)
    }

    /// The CLI's own file lists only the nodes that existed when it was written, so the cluster is asked for them.
    private func servers() async throws(UserError) -> [ServerURL] {
        let selected: [ServerURL] = try client.serverURLs()
        guard !client.namesServers else { return selected }
        guard client.selectsServers else {
            throw UserError(what: "--client-config", why: "needs the servers' URLs", remedy: "add --server")
        }
        let remote: [ServerURL] = selected.filter { url in
            !["127.0.0.1:", "[::1]:"].contains(where: url.origin.authority.hasPrefix)
        }
        do throws(UserError) {
            let api: APIClient = try client.api()
            var urls: [ServerURL] = []
            for member in try await api.members() {
                guard let url = api.url(ofMember: member) else { continue }
                if ["alive", "suspect"].contains(member.text("state")) {
                    urls.append(url)
                } else {
                    let warning: String = "\(path) omits \(member.text("name")), which is not running"
                    StandardStreams.printError(PlainText.oneLine("regdns: warning: \(warning)"))
                }
            }
            if !urls.isEmpty { return urls }
        } catch {
            let cause: String = error.why.contains("not in a cluster") ? "only gossip lists them" : error.summary
            StandardStreams.printError(
                PlainText.oneLine("regdns: warning: \(path) may not list all nodes (\(cause)); see --server"))
        }
        return remote.isEmpty ? selected : remote
    }
}
