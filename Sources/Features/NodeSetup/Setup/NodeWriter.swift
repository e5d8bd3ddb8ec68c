import CommandSupport
import Files
import Settings
import TLS

/// Writes the files of a node, all or none.
struct NodeWriter {
    let draft: NodeDraft
    let address: NodeAddress
    let server: NodeInstaller.ServerSupport
    var environmentFile: EnvironmentFile?

    private var layout: NodeLayout { draft.layout }

    /// Returns the warnings that the server has about the settings.
    func write() throws(UserError) -> [String] {
        if layout.owner != nil, !ServiceSandbox.isCustomized {
            try ServiceSandbox.check(draft.settings, table: server.table)
        }
        var transaction = FileTransaction()
        do throws(UserError) {
            return try write(in: &transaction)
        } catch {
            transaction.rollBack()
            throw error
        }
    }

    /// Checks a node that has been set up before, and writes its `client.yaml` again if that is missing.
    ///
    /// - Returns: Whether it wrote the file.
    func repair(_ values: SettingValues) throws(UserError) -> Bool {
        _ = try validate(values)
        guard FileStatus(layout.clientFile) == nil else { return false }
        let text: String = try clientFile(NodeCertificates(values)).text
        var transaction = FileTransaction()
        try perform { () throws(FileTransaction.Failure) in
            try transaction.commit(replacing: layout.clientFile, Array(text.utf8), mode: 0o600, owner: nil)
        }
        return true
    }

    /// `regdns.yaml` comes last, so a node that has one is complete even if the command was killed.
    private func write(in transaction: inout FileTransaction) throws(UserError) -> [String] {
        try perform { () throws(FileTransaction.Failure) in
            try transaction.makeDirectory(layout.directory, mode: layout.directoryMode)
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
        var warnings: [String] = try validate(values)
        let certificates = try NodeCertificates(values)
        warnings += try certificates.check(address: address.host)
        let client: ClientFile = try clientFile(certificates)
        if client.servers.isEmpty { warnings.append("--http has no fixed port, so client.yaml lists no server") }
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

    private func clientFile(_ certificates: NodeCertificates) throws(UserError) -> ClientFile {
        func text(_ name: String) -> String? { draft.settings[name] }
        func list(_ name: String) -> [String] { text(name).flatMap { server.table.byName[name]?.values(in: $0) } ?? [] }
        var file = ClientFile(path: layout.clientFile)
        for text in certificates.urls(address: address.host) + draft.servers {
            let url = try ServerURL(text)
            if !file.servers.contains(url) { file.servers.append(url) }
        }
        file.authorities = certificates.authority.map { String(decoding: $0.pem, as: UTF8.self) }
        if let path = text("operator-token-file"), text("auth") != "none", !file.servers.isEmpty {
            file.token = try SecretFile(location: "--operator-token-file", path: path).readToken()
        }
        let secrets: String? = text("jwt-secret-file")
        file.jwtSecretFile = secrets.flatMap { FileStatus($0) == nil ? list("jwt-secret-file").last : $0 }
        file.jwtIssuer = text("jwt-issuer")
        file.jwtAudiences = list("jwt-audience")
        return file
    }

    /// The service may be unable to read a file that root can.
    private func validate(_ values: SettingValues) throws(UserError) -> [String] {
        do throws(UserError) {
            return try FileOwner.acting(as: layout.owner) { () throws(UserError) in try server.validate(values) }
        } catch {
            guard layout.owner != nil, error.why.contains("permission denied") else { throw error }
            throw error.with(
                remedy: "the service runs as the user regdns, so put the file in \(layout.directory) and run "
                    + "'chown regdns FILE'")
        }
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
