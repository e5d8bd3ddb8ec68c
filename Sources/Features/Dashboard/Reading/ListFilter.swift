import HTTPServer
import RegistryStore

/// Selects the instances that a list shows.
struct ListFilter: Sendable {
    /// The status filter that matches every instance that is not `UP`.
    static let notUp = "not-up"
    /// The status filter that matches the instances whose checks have moved away from their home.
    static let checksMoved: String = "checks-moved"

    let search: String
    let tag: String
    let status: String
    let source: String
    /// `search` in lower case. `tagNeedle` is the same for `tag`.
    private let needle: [UInt8]
    private let tagNeedle: [UInt8]

    init(_ pageRequest: PageRequest) {
        search = pageRequest["q"]
        tag = pageRequest["tag"]
        status = pageRequest["status"]
        source = pageRequest["source"]
        needle = search.utf8.map(Self.lower)
        tagNeedle = tag.utf8.map(Self.lower)
    }

    var isEmpty: Bool { needle.isEmpty && tag.isEmpty && status.isEmpty && source.isEmpty }

    /// The query parameters that reproduce this filter.
    var query: [(name: String, value: String?)] {
        [("q", search), ("tag", tag), ("status", status), ("source", source)]
    }

    func matches(_ entry: Entry, _ identity: InstanceIdentity) -> Bool {
        if !tag.isEmpty, !identity.tags.contains(where: { $0.isExactly(tag) }) { return false }
        if !status.isEmpty, !hasStatus(entry) { return false }
        if !source.isEmpty, !entry.sourceName.isExactly(source) { return false }
        guard !needle.isEmpty else { return true }
        return isIn(identity.service) || isIn(identity.id) || isIn(entry.displayEndpoint)
            || identity.tags.contains(where: isIn)
    }

    func matches(_ loss: DownService) -> Bool {
        tag.isEmpty && ["", Self.notUp, "DOWN"].contains(status) && ["", loss.sourceName].contains(source)
            && [loss.service, loss.instanceID, loss.endpoint].contains(where: isIn)
    }

    private func hasStatus(_ entry: Entry) -> Bool {
        switch status {
        case Self.notUp: !entry.isHealthy
        case Self.checksMoved: entry.health?.home != nil
        default: entry.displayStatus.isExactly(status)
        }
    }

    /// Whether a tag contains the text in the tag field.
    func suggests(tag: String) -> Bool { Self.contains(tag, tagNeedle) }

    /// Whether a text contains the search term.
    func isIn(_ text: String) -> Bool { Self.contains(text, needle) }

    /// Substring search that ignores ASCII case. The needle is in lower case.
    static func contains(_ text: String, _ needle: [UInt8]) -> Bool {
        let bytes = text.utf8Span.span
        guard bytes.count >= needle.count else { return false }
        for start in 0...(bytes.count - needle.count) {
            var length = 0
            while length < needle.count, Self.lower(bytes[start + length]) == needle[length] { length += 1 }
            if length == needle.count { return true }
        }
        return false
    }

    /// Converts the 26 ASCII letters from `A` (0x41) to lower case.
    static func lower(_ byte: UInt8) -> UInt8 { byte &- 0x41 < 26 ? byte | 0x20 : byte }
}

extension DownService {
    /// See `Entry.sourceName`.
    var sourceName: String { origin == "amalgam8" ? "api" : origin }
}

/// Display values for an entry written through any API.
extension Entry {
    /// The effective status. An empty status counts as `UP`.
    var displayStatus: String { status.isEmpty ? "UP" : status }

    /// The status that applies when the instance is neither critical nor drained.
    var ownerStatus: String { instance.flatMap { $0.ownerStatus.isEmpty ? nil : $0.ownerStatus } ?? "UP" }

    var isUpByOwner: Bool { ownerStatus.caseFolded == "up" }

    var displayEndpoint: String {
        if let endpoint = instance?.endpoint, !endpoint.isEmpty { return endpoint }
        return registration.map { SkyDNSMessage.defaultEndpoint($0.host, $0.port) } ?? ""
    }

    /// The name of the API or source that the entry came from.
    var sourceName: String {
        if let catalog = sourceOrigin { return catalog.source }
        guard storedValue == nil, let instance else { return "etcd" }
        return instance.origin == "amalgam8" ? "api" : instance.origin
    }
}
