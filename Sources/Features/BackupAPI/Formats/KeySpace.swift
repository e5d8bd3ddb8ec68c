import APISupport
import Basics
import HTTPServer
import NIOHTTP1
import RegistryStore

/// What a namespace's keys mean on a server, which reports it in the headers of an export or a backup.
struct KeySpace: Sendable {
    private static let prefixHeader: String = "X-Regdns-Path-Prefix"
    private static let sharedHeader: String = "X-Regdns-Shared-Keys"

    /// The prefix of the keys that can be instances.
    let prefix: [UInt8]
    /// Whether other applications may own the keys outside the prefix, because the store is an etcd cluster.
    let sharesOthers: Bool

    func add(to headers: inout HTTPFields) {
        let encoded: [UInt8] = PercentText.encode(prefix) { PercentText.isUnreserved($0) || $0 == UInt8(ascii: "/") }
        headers[HeaderName(Self.prefixHeader)] = String(decoding: encoded, as: UTF8.self)
        if sharesOthers { headers[HeaderName(Self.sharedHeader)] = "true" }
    }

    /// Whether an entry may belong to another application.
    func shares(_ id: EntryID) -> Bool {
        sharesOthers && (id.kind == .key || id.kind == .directory) && !id.name.starts(with: prefix)
            && (id.kind == .directory ? id.name + [UInt8(ascii: "/")] != prefix : !id.isAPIKey)
    }

    /// Whether the history records a write or a deletion of the entry.
    func hasHistory(_ entry: SavedEntry, isDeleted: Bool = false) -> Bool {
        switch entry.kind {
        case .instance, .drain, .policy, .record: return true
        case .definition, .directory: return false
        case .apiRecord(let kind, _): return kind == .consulNode && isDeleted
        case .key(let key):
            guard key.key.starts(with: prefix), let value = try? SkyDNSMessage.decode(key.value) else { return false }
            return value.instance != nil || value.host != .none || !value.text.isEmpty
        }
    }
}

extension KeySpace {
    /// Returns nil for the response of an earlier release.
    init?(_ headers: HTTPHeaders) {
        guard let text = headers.first(name: Self.prefixHeader) else { return nil }
        self.init(
            prefix: PercentText.decode(Array(text.utf8)[...]) { _ in },
            sharesOthers: headers.contains(name: Self.sharedHeader))
    }
}

extension EntryID {
    fileprivate var isAPIKey: Bool { StoredAPI.owner(ofKey: name) != nil }
}
