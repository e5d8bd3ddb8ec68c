import Basics
import Files
import RegistryClient
package import Settings
import YAML

/// `client.yaml`: the servers and credentials that the CLI uses unless flags or variables name others.
package struct ClientFile: Sendable {
    static let systemPath: String = "/etc/regdns/client.yaml"
    private static let keys: [String] = ["servers", "ca", "token", "jwt-secret-file", "jwt-issuer", "jwt-audience"]

    package let path: String
    package var servers: [ServerURL] = []
    /// The CA bundle in PEM.
    package var authorities: String?
    /// Only for `servers`.
    package var token: String?
    /// These three are for `regdns token`.
    package var jwtSecretFile: String?
    package var jwtIssuer: String?
    package var jwtAudiences: [String] = []

    package init(path: String) { self.path = path }

    /// The part of `path` up to and including its last slash.
    package var directory: String { path.lastIndex(of: "/").map { String(path[...$0]) } ?? "" }

    /// Returns the file that the CLI reads, or nil if there is none.
    package static func find() throws(UserError) -> ClientFile? {
        try location(ProcessEnvironment.environment).map { path throws(UserError) in try read(path) }
    }

    package static func location(_ environment: [String: String]) -> String? {
        if let named = environment[ClientVariables.clientConfig], !named.isEmpty {
            return ["off", "/dev/null"].contains(named) ? nil : named
        }
        if let home = environment["HOME"], !home.isEmpty, FileStatus(home + "/.config/regdns/client.yaml") != nil {
            return home + "/.config/regdns/client.yaml"
        }
        return OpenFile(systemPath, creating: false) == nil ? nil : systemPath
    }

    package static func read(_ path: String) throws(UserError) -> ClientFile {
        let bytes: [UInt8]
        do {
            bytes = try TextFile.utf8(path, maxBytes: YAMLLimits().maxBytes, invalidBytes: .keep)
        } catch {
            throw UserError(
                what: "client configuration \(path)", why: error.why,
                remedy: "name a readable file in \(ClientVariables.clientConfig), or set that variable to off")
        }
        return try ClientFile(path: path, bytes: bytes)
    }

    /// Errors do not quote the token.
    init(path: String, bytes: [UInt8]) throws(UserError) {
        self.path = path
        let root: YAMLValue?
        do {
            root = try YAMLReader.read(bytes)
        } catch {
            throw UserError(what: "\(path):\(error.location.line)", why: error.reason, remedy: "fix the YAML syntax")
        }
        guard let root, !root.isNull else { return }
        guard case .map(let members) = root.content else {
            throw UserError(
                what: "\(path):\(root.location.line)", why: "the file is not a YAML mapping",
                remedy: "write one 'name: value' per line")
        }
        for member in members { try take(member, at: "\(path):\(member.location.line): \(member.key)") }
        guard token == nil || !servers.isEmpty else {
            throw UserError(what: path, why: "has a token, but no server to send it to", remedy: "add 'servers'")
        }
    }

    /// The text of the file, with comments.
    package var text: String {
        func entry(key: String, _ values: [String], isList: Bool = false, _ comment: String) -> String? {
            guard let first = values.first else { return nil }
            return "# \(comment)\n\(key): \(isList ? YAMLText.list(values) : YAMLText.scalar(first))"
        }
        let bundle: String? = authorities.map { pem in
            "# The CA that verifies the servers.\nca: |"
                + pem.split(whereSeparator: \.isNewline).map { "\n  \($0)" }.joined()
        }
        let blocks: [String?] = [
            "# Settings for the regdns CLI. Flags and REGDNS_ variables override them.",
            entry(key: "servers", servers.map(\.description), isList: true, "The CLI tries these in order."),
            entry(key: "token", [token].compactMap(\.self), "This secret is sent only to the servers above."),
            entry(key: "jwt-secret-file", [jwtSecretFile].compactMap(\.self), "'regdns token' signs with this secret."),
            entry(key: "jwt-issuer", [jwtIssuer].compactMap(\.self), "The iss claim that the servers require."),
            entry(key: "jwt-audience", jwtAudiences, isList: true, "The aud claim that the servers require."), bundle,
        ]
        return blocks.compactMap(\.self).joined(separator: "\n\n") + "\n"
    }

    private mutating func take(_ member: YAMLValue.Member, at location: String) throws(UserError) {
        guard Self.keys.contains(member.key) else {
            throw UserError(
                what: location, why: "is not a known key",
                remedy: EditDistance.suggestionText(member.key, among: Self.keys)
                    + "expected \(Self.keys.joined(separator: ", "))")
        }
        guard !member.value.isNull else { return }
        let items: [YAMLValue] = if case .list(let items) = member.value.content { items } else { [member.value] }
        let texts: [String] = items.compactMap { if case .text(let text, _) = $0.content { text } else { nil } }
        let isList: Bool = ["servers", "jwt-audience"].contains(member.key)
        guard texts.count == items.count, isList || texts.count == 1 else {
            throw UserError(
                what: location, why: "has the wrong type", remedy: isList ? "use a list of strings" : "use one string")
        }
        switch member.key {
        case "servers": servers = try texts.map { text throws(UserError) in try ServerURL(text, location: location) }
        case "ca": authorities = texts.first
        case "jwt-issuer": jwtIssuer = texts.first
        case "jwt-audience": jwtAudiences = texts
        case "jwt-secret-file":
            jwtSecretFile = texts.first.map { $0.hasPrefix("/") ? $0 : directory + $0 }
        default:
            token = texts.first.map { PlainText.trimmed($0, \.isWhitespace) }
            guard token.map(ServerLink.isToken) == true else {
                throw UserError(what: location, why: "is not a valid token", remedy: "use a single line of ASCII text")
            }
        }
    }
}
