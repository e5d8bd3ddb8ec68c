import Files
import Settings

/// Where the files of a node go, and who owns them.
struct NodeLayout: Sendable {
    private static let systemDirectory: String = "/etc/regdns"
    private static let unitDirectories: [String] = [
        "/lib/systemd/system", "/usr/lib/systemd/system", "/usr/local/lib/systemd/system",
    ]

    /// An absolute path.
    let directory: String
    /// Whether the node runs as the systemd service of the package.
    let isService: Bool
    /// The user of the service. Nil if the server runs as the user who sets it up.
    let owner: FileOwner?

    /// - Parameter chosen: The value of `--dir`.
    init(chosen: String?, environment: [String: String]) throws(UserError) {
        let isInstalled: Bool = Self.unitDirectories.contains { FileStatus($0 + "/regdns.service") != nil }
        let home: String? = environment["HOME"].flatMap { $0.isEmpty ? nil : $0 + "/.config/regdns" }
        guard let path = chosen ?? (isInstalled ? Self.systemDirectory : home), !path.isEmpty else {
            throw UserError(
                what: "--dir", why: chosen == nil ? "is needed, because HOME is not set" : "is empty",
                remedy: "name the directory for the node's files")
        }
        directory = SettingPath.absolute(path)
        isService = isInstalled && directory == Self.systemDirectory
        owner = isService ? FileOwner(user: "regdns") : nil
        guard isService else { return }
        guard FileOwner.isRoot else {
            throw UserError(
                what: directory, why: "only root can set up the regdns service",
                remedy: "run the command with sudo, or choose another directory with --dir")
        }
        // Without systemd, the package creates no user, and root starts the server.
        guard owner != nil || FileStatus("/run/systemd/system") == nil else {
            throw UserError(
                what: "the user regdns", why: "does not exist, and the service runs as that user",
                remedy: "run systemd-sysusers")
        }
    }

    var configuration: String { path("regdns.yaml") }
    var directoryMode: UInt32 { isService ? 0o755 : 0o700 }
    var clientFile: String { path("client.yaml") }
    var dataDirectory: String { isService ? "/var/lib/regdns" : path("data") }
    /// The server rewrites this file, and the service cannot write to /etc.
    var gossipKey: String { isService ? dataDirectory + "/gossip.key" : path("gossip.key") }

    /// Returns the path for one of the files of a setting.
    func file(of setting: String, index: Int = 0) -> String {
        let names: [String: String] = [
            "tls-ca": "ca.pem", "tls-ca-key": "ca.key", "jwt-secret-file": "jwt.secret",
            "operator-token-file": "operator.token",
        ]
        let name: String = names[setting] ?? setting.replacing("-file", with: "")
        return path(index == 0 ? name : "\(name).\(index + 1)")
    }

    func path(_ name: String) -> String { directory + "/" + name }
}
