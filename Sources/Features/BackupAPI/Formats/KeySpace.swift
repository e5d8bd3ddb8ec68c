import APISupport
import Basics
import HTTPServer
import NIOHTTP1
import RegistryStore

/// What a namespace's keys mean on a server, which reports it in a header of an export or a backup.
struct KeySpace: Sendable {
    private static let header: String = "X-Regdns-Key-Space"

    /// The SkyDNS prefix, if other applications may own the keys outside it, because the store is an etcd cluster.
    let ownPrefix: [UInt8]?
    /// The directories whose keys can be instances.
    let serviceDirectories: [[UInt8]]

    func add(to headers: inout HTTPFields) {
        let items: [(String, [UInt8])] =
            serviceDirectories.map { ("services", $0) } + (ownPrefix.map { [("own", $0)] } ?? [])
        let texts: [String] = items.map { name, path in
            name + "=" + String(decoding: PercentText.encode(path, where: PercentText.isUnreserved), as: UTF8.self)
        }
        headers[HeaderName(Self.header)] = (["version=1"] + texts).joined(separator: "&")
    }

    /// Whether an entry may belong to another application.
    func shares(_ id: EntryID) -> Bool {
        guard let ownPrefix else { return false }
        return switch id.kind {
        case .key: !id.name.starts(with: ownPrefix) && StoredAPI.owner(ofKey: id.name) == nil
        case .directory: !(id.name + [UInt8(ascii: "/")]).starts(with: ownPrefix)
        default: false
        }
    }

    /// Whether the history records the entry. A key must be an instance for that.
    func hasHistory(_ entry: SavedEntry) -> Bool {
        switch entry.kind {
        case .instance, .drain, .policy, .record: return true
        case .definition, .directory: return false
        case .apiRecord(let kind, _): return kind == .consulNode
        case .key(let key):
            guard let directory = serviceDirectories.first(where: key.key.starts), key.key.count > directory.count,
                !key.key.starts(with: directory + "dns/".utf8), let value = try? SkyDNSMessage.decode(key.value)
            else { return false }
            return value.instance != nil || value.host != .none || !value.text.isEmpty
        }
    }
}

extension KeySpace {
    /// Returns nil for the response of an earlier release.
    init?(_ headers: HTTPHeaders) {
        guard let items = headers.first(name: Self.header).flatMap(URLText.queryItems) else { return nil }
        func paths(_ name: String) -> [[UInt8]] { items.filter { $0.name == name }.map { Array($0.value.utf8) } }
        self.init(ownPrefix: paths("own").first, serviceDirectories: paths("services"))
    }
}
