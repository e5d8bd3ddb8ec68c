import Basics
import CommandSupport
import Files
import Settings
import TLS

/// The settings and files of a node that has not been written yet.
struct NodeDraft: Sendable {
    struct File: Sendable {
        let path: String
        let content: [UInt8]
        var isSecret: Bool = true
    }

    /// A CA outlasts its cluster, because replacing it means updating every client.
    private static let authorityLifetimeSeconds: Int64 = 20 * 365 * 86_400

    let layout: NodeLayout
    /// Values by setting name.
    var settings: [String: String]
    var files: [File] = []
    /// The URLs of other nodes, for `client.yaml`.
    var servers: [String] = []

    var usesGossip: Bool { settings["store", default: "memory"] == "memory" && settings["gossip"] != "off" }

    /// Adds whatever the given settings leave open about the machine.
    ///
    /// - Parameter variables: Those of the service's environment file.
    mutating func addMachine(name: String, address: NodeAddress, variables: [String: String]) {
        var defaults: [String: String] = ["node": name, "data-dir": layout.dataDirectory, "etcd": "off"]
        if usesGossip { defaults["gossip"] = address.endpoint(7946) }
        if layout.isService {
            func listener(_ variable: String, packaged: String, preferring port: Int?) -> String {
                let text: String = variables[variable].flatMap { $0 == "off" ? nil : $0 } ?? packaged
                let local: [SocketEndpoint] = text.split(separator: ",").compactMap { SocketEndpoint.parse(String($0)) }
                // Other addresses are the operator's own choice.
                guard let first = local.first, local.allSatisfy(\.isLoopback) else { return text }
                let free: Int? = port.flatMap { NodeAddress.isInUse(address.endpoint($0)) ? nil : $0 }
                return address.listener(port: free ?? first.port, local: local.map(\.description))
            }
            defaults["dns"] = listener("REGDNS_DNS", packaged: "127.0.0.1:53,127.0.0.1:5354", preferring: 53)
            defaults["http"] = listener("REGDNS_HTTP", packaged: "127.0.0.1:8080", preferring: nil)
        } else {
            defaults["dns"] = address.listener(port: 5354)
            defaults["http"] = address.listener(port: 8080)
        }
        settings.merge(defaults) { given, _ in given }
        // The server would otherwise advertise any of the machine's addresses.
        let listener: String = settings[usesGossip ? "gossip" : "http", default: ""]
        if address.isChosen, settings["advertise"] == nil, NodeAddress.isWildcard(listener) {
            settings["advertise"] = address.endpoint(0)
        }
    }

    // MARK: The first node

    /// Adds the secrets of a new cluster, except those that the settings or the directory already have.
    ///
    /// - Parameter now: In Unix seconds.
    mutating func addNewSecrets(now: Int64) throws(UserError) {
        if settings["auth"] == nil { settings["auth"] = "jwt" }
        let modes: String = settings["auth", default: ""]
        if modes.contains("jwt") { addSecret("jwt-secret-file", SecretOutput.random(.url)) }
        if modes != "none" { addSecret("operator-token-file", SecretOutput.random(.url)) }
        if usesGossip, settings["gossip-key"] == nil, settings["passphrase-file"] == nil {
            addSecret("gossip-key-file", SecretOutput.random(.padded), at: layout.gossipKey)
        }
        guard ["tls-cert", "tls-ca", "tls-ca-key"].allSatisfy({ settings[$0] == nil }) else {
            guard settings["tls-cert"] == nil, settings["tls-ca-key"] == nil else { return }
            throw UserError(
                what: "--tls-ca", why: "cannot give the node a certificate without the CA's key",
                remedy: "add --tls-ca-key, or --tls-cert and --tls-key")
        }
        try addAuthority(now: now)
    }

    private mutating func addSecret(_ setting: String, _ secret: String, at path: String? = nil) {
        guard settings[setting] == nil else { return }
        let path: String = path ?? layout.file(of: setting)
        settings[setting] = path
        if FileStatus(path) == nil { files.append(File(path: path, content: Array((secret + "\n").utf8))) }
    }

    private mutating func addAuthority(now: Int64) throws(UserError) {
        let (certificatePath, keyPath): (String, String) = (layout.file(of: "tls-ca"), layout.file(of: "tls-ca-key"))
        settings["tls-ca"] = certificatePath
        settings["tls-ca-key"] = keyPath
        // If only one of them exists, validation names the other.
        guard FileStatus(certificatePath) == nil, FileStatus(keyPath) == nil else { return }
        do {
            // The suffix tells the CAs of two clusters apart in a client's bundle.
            let (certificate, key) = try CertificateAuthority.create(
                name: "regdns CA " + String(UInt32.random(in: 0x1000_0000 ... .max), radix: 16),
                validity: now - 86_400...now + Self.authorityLifetimeSeconds)
            files += [
                File(path: keyPath, content: key), File(path: certificatePath, content: certificate, isSecret: false),
            ]
        } catch {
            throw UserError(what: keyPath, why: error.why, remedy: "check the system's OpenSSL configuration")
        }
    }

    // MARK: A further node

    /// Adds what the cluster has sent. Throws if a given setting contradicts it.
    mutating func add(_ admission: Admission, table: SettingTable) throws(UserError) {
        try check(admission, table: table)
        settings["node"] = admission.node
        servers = admission.servers
        settings.merge(admission.settings) { given, _ in given }
        for (name, received) in admission.files where settings[name] == nil {
            settings[name] = received.enumerated().map { index, file in
                let path: String = layout.file(of: name, index: index)
                if let second = file.privateContent {
                    files += [
                        File(path: path + ".key", content: file.content),
                        File(path: path + ".private", content: second),
                    ]
                } else {
                    files.append(File(path: path, content: file.content, isSecret: name != "tls-ca"))
                }
                return file.label + path
            }.joined(separator: ",")
        }
        if !admission.gossipKeys.isEmpty {
            let path: String = settings["gossip-key-file"] ?? layout.gossipKey
            settings["gossip-key-file"] = path
            files.append(File(path: path, content: Array(admission.gossipKeys.map { $0 + "\n" }.joined().utf8)))
        }
        if !admission.peers.isEmpty {
            settings["join"] = ([settings["join"]].compactMap(\.self) + admission.peers).joined(separator: ",")
        }
    }

    private func check(_ admission: Admission, table: SettingTable) throws(UserError) {
        for name in Array(admission.settings.keys) + admission.files.keys where table.byName[name] == nil {
            throw UserError(
                what: admission.issuer, why: "has the setting \(name), which this version of regdns lacks",
                remedy: "install the version that the cluster runs")
        }
        for (name, text) in settings where CopiedSettings.required.contains(name) || name == "gossip-key" {
            let theirs: String? = admission.settings[name] ?? table.byName[name]?.defaultText
            guard text != theirs else { continue }
            throw UserError(
                what: "--\(name)",
                why: "must be the same on all nodes" + (theirs.map { ", and the cluster has \($0)" } ?? ""),
                remedy: "remove it, because a joining node receives this setting")
        }
        guard admission.files["tls-ca-key"] != nil || settings["tls-cert"] != nil else {
            throw UserError(
                what: "--tls-cert", why: "is needed, because the cluster does not issue certificates",
                remedy: "add --tls-cert and --tls-key, with a certificate from the cluster's CA")
        }
    }
}
