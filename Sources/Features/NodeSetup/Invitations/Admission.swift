import Basics
import Files
import JSON
import Settings

/// What a node receives for a valid invitation: the shared settings, their files, the gossip keys and the peers.
struct Admission: Sendable, Hashable {
    /// One value of a setting that names files.
    struct File: Sendable, Hashable {
        /// See `SettingPath.label`.
        var label: String = ""
        var content: [UInt8]
        /// The second file of a DNSSEC key.
        var privateContent: [UInt8]?
    }

    private static let maxFileBytes: Int = 16 << 20

    /// The name that the new node must use.
    var node: String = ""
    /// The name of the node that issued the invitation.
    var issuer: String = ""
    var settings: [String: String] = [:]
    var files: [String: [File]] = [:]
    /// The issuer's other settings, which describe its machine.
    var omittedSettings: [String] = []
    /// In base64, with the primary key first.
    var gossipKeys: [String] = []
    /// The gossip addresses of the members.
    var peers: [String] = []
    /// The URLs of their HTTP ports.
    var servers: [String] = []
    /// See `Invitation.id`.
    var invitation: String = ""
}

extension Admission {
    /// Collects the shared settings of this node, and reads their files.
    init(_ values: SettingValues) throws(UserError) {
        for spec in values.table.all where !CopiedSettings.gossipKeys.contains(spec.name) {
            guard let entry = values.entry(spec.name), entry.origin != .byDefault else { continue }
            // Every node reads these from the store itself.
            if case .store = entry.origin { continue }
            guard CopiedSettings.contains(spec.name) else {
                if entry.text != "off" { omittedSettings.append(spec.name) }
                continue
            }
            let texts: [String] = FileStatus(entry.text) == nil ? spec.values(in: entry.text) : [entry.text]
            let paths: [SettingPath] = texts.compactMap { SettingPath($0, of: spec) }
            guard SettingPath.isAlwaysPath(spec), !paths.isEmpty else {
                settings[spec.name] = entry.text
                continue
            }
            files[spec.name] = try paths.map { path throws(UserError) in try Self.read(path, of: spec, values) }
        }
    }

    private static func read(_ file: SettingPath, of spec: SettingSpec, _ values: SettingValues) throws(UserError)
        -> File
    {
        func content(_ path: String) throws(UserError) -> [UInt8] {
            if let secret = values.secrets[path] { return Array(secret.utf8) }
            do {
                return try TextFile.read(path, maxBytes: maxFileBytes)
            } catch {
                throw UserError(what: "\(values.location(of: spec.name)) \(path)", why: error.why, remedy: "restore it")
            }
        }
        guard spec.placeholder == "BASENAME" else { return File(label: file.label, content: try content(file.path)) }
        let suffix: String? =
            FileStatus(file.path + ".key") == nil ? [".key", ".private", "."].first(where: file.path.hasSuffix) : nil
        let base = String(file.path.dropLast(suffix?.count ?? 0))
        return File(content: try content(base + ".key"), privateContent: try content(base + ".private"))
    }

    // MARK: JSON

    var json: JSONValue {
        func encoded(_ file: File) -> JSONValue {
            .object(
                [("label", .string(file.label)), ("content", .string(Base64Text.encode(file.content)))]
                    + (file.privateContent.map { [("private_content", .string(Base64Text.encode($0)))] } ?? []))
        }
        return [
            "invitation": .string(invitation), "node": .string(node), "issuer": .string(issuer),
            "settings": .object(settings.sorted { $0.key < $1.key }.map { ($0.key, .string($0.value)) }),
            "files": .object(files.sorted { $0.key < $1.key }.map { ($0.key, .array($0.value.map(encoded))) }),
            "omitted_settings": .texts(omittedSettings), "gossip_keys": .texts(gossipKeys), "peers": .texts(peers),
            "servers": .texts(servers),
        ]
    }

    /// Returns nil if the document is malformed.
    init?(json: JSONValue) {
        guard let settings = json.member("settings")?.objectValue, let files = json.member("files")?.objectValue,
            !json.text("node").isEmpty
        else { return nil }
        self.init(
            node: json.text("node"), issuer: json.text("issuer"), omittedSettings: json.strings("omitted_settings"),
            gossipKeys: json.strings("gossip_keys"), peers: json.strings("peers"), servers: json.strings("servers"),
            invitation: json.text("invitation"))
        for (name, value) in settings {
            guard let text = value.stringValue else { return nil }
            self.settings[name] = text
        }
        for (name, list) in files {
            for item in list.arrayValue ?? [] {
                guard let content = Base64Text.decode(item.text("content").utf8) else { return nil }
                let second: [UInt8]? = item.member("private_content")?.stringValue.flatMap {
                    Base64Text.decode($0.utf8)
                }
                self.files[name, default: []].append(
                    File(label: item.text("label"), content: content, privateContent: second))
            }
        }
    }
}
