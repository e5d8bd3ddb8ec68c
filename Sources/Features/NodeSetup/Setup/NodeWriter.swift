import Basics
import CommandSupport
import Files
import Settings
import TLS

/// Writes the files of a node, all or none.
struct NodeWriter {
    let draft: NodeDraft
    let server: NodeInstaller.ServerSupport
    let environmentFile: EnvironmentFile?

    private var layout: NodeLayout { draft.layout }

    /// Returns the warnings that the server has about the settings.
    func write() throws(UserError) -> [String] {
        var transaction = FileTransaction()
        do throws(UserError) {
            return try write(in: &transaction)
        } catch {
            transaction.rollBack()
            throw error
        }
    }

    /// `regdns.yaml` comes last, so a node that has one is complete even if the command was killed.
    private func write(in transaction: inout FileTransaction) throws(UserError) -> [String] {
        try perform { () throws(FileTransaction.Failure) in
            try transaction.makeDirectory(layout.directory, mode: layout.isService ? 0o755 : 0o700)
            if layout.isService {
                try transaction.makeDirectory(layout.dataDirectory, mode: 0o750, owner: layout.owner)
            }
            for file in draft.files {
                try transaction.create(
                    file.path, file.content, mode: file.isSecret ? 0o600 : 0o644,
                    owner: file.isSecret ? layout.owner : nil)
            }
        }
        let values = try SettingValues(server.table, flags: draft.settings.mapValues { [$0] }, environment: [:])
        // The service may be unable to read a file that root can.
        let warnings: [String] = try FileOwner.acting(as: layout.owner) { () throws(UserError) in
            try server.validate(values)
        }
        let client: ClientFile = try clientFile(values)
        let hasSecret: Bool = draft.settings.contains { name, text in
            server.table.byName[name]?.isSecret == true || text.contains("://") && text.contains("@")
        }
        try perform { () throws(FileTransaction.Failure) in
            try transaction.create(layout.clientFile, Array(client.text.utf8), mode: 0o600, owner: nil)
            if let environmentFile, let text = environmentFile.withoutListeners {
                try transaction.edit(environmentFile.path, Array(text.utf8))
            }
            try transaction.commit(
                replacing: layout.configuration,
                Array(NodeConfiguration.text(draft.settings, table: server.table).utf8),
                mode: hasSecret ? 0o600 : 0o644, owner: hasSecret ? layout.owner : nil)
        }
        return warnings
    }

    private func clientFile(_ values: SettingValues) throws(UserError) -> ClientFile {
        func text(_ name: String) -> String? { draft.settings[name] }
        func list(_ name: String) -> [String] { text(name).flatMap { server.table.byName[name]?.values(in: $0) } ?? [] }
        var file = ClientFile(path: layout.clientFile)
        var seen: Set<String> = []
        file.servers = try (ownURLs(values) + draft.servers).filter { seen.insert($0).inserted }
            .map { text throws(UserError) in try ServerURL(text) }
        if let path = text("tls-ca") {
            let pem: [UInt8]? = try? TextFile.utf8(path, maxBytes: 1 << 20, invalidBytes: .keep)
            guard let bundle = pem.flatMap(CertificateBundle.init) else {
                throw UserError(
                    what: "--tls-ca \(path)", why: "is not a readable certificate file", remedy: "specify a PEM file")
            }
            file.authorities = String(decoding: bundle.pem, as: UTF8.self)
        }
        file.token = try (text("auth") == "none" ? nil : text("operator-token-file")).map { path throws(UserError) in
            try SecretFile(location: "--operator-token-file", path: path).readToken()
        }
        let secrets: String? = text("jwt-secret-file")
        file.jwtSecretFile = secrets.flatMap { FileStatus($0) == nil ? list("jwt-secret-file").last : $0 }
        file.jwtIssuer = text("jwt-issuer")
        file.jwtAudiences = list("jwt-audience")
        return file
    }

    /// Loopback comes first, because only such a client may register a check of a loopback address.
    private func ownURLs(_ values: SettingValues) -> [String] {
        let endpoints: [SocketEndpoint] = values.endpoints("http").filter { $0.port != 0 }
        let own: String? = values.endpoints("gossip").first.flatMap {
            ["0.0.0.0", "::"].contains($0.host) ? nil : $0.host
        }
        let all: [(host: String, port: Int)] = endpoints.flatMap { endpoint in
            let local: String? = ["0.0.0.0": "127.0.0.1", "::": "::1"][endpoint.host]
            return (local == nil ? [endpoint.host] : [local, own].compactMap(\.self)).map { ($0, endpoint.port) }
        }
        // Users' own certificates rarely include loopback.
        let prefersLoopback: Bool = draft.settings["tls-cert"] == nil
        let isPreferred: (String) -> Bool = { ["127.0.0.1", "::1"].contains($0) == prefersLoopback }
        return (all.filter { isPreferred($0.host) } + all.filter { !isPreferred($0.host) })
            .map { "https://" + HostPort.text($0.host, $0.port) }
    }

    private func perform(_ steps: () throws(FileTransaction.Failure) -> Void) throws(UserError) {
        do {
            try steps()
        } catch {
            throw UserError(
                .refused, what: error.path, why: error.why,
                remedy: error.exists ? "move it away, because no secret is ever overwritten" : "choose another --dir")
        }
    }
}
