import HTTPServer
import RegistryStore

/// Selects the instances that a list shows.
struct ListFilter: Sendable {
    /// The status filter that matches every instance that is not `UP`.
    static let notUp = "not-up"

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
        if !status.isEmpty {
            let matchesFilter = status == Self.notUp ? !entry.isUp : entry.displayStatus.isExactly(status)
            if !matchesFilter { return false }
        }
        if !source.isEmpty, !entry.sourceName.isExactly(source) { return false }
        guard !needle.isEmpty else { return true }
        return isIn(identity.service) || isIn(identity.id) || isIn(entry.displayEndpoint)
            || identity.tags.contains(where: isIn)
    }

    /// Whether a tag contains the text in the tag field.
    func suggests(tag: String) -> Bool { Self.contains(tag, tagNeedle) }

    private func isIn(_ text: String) -> Bool { Self.contains(text, needle) }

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

/// Display values for an entry written through any API.
extension Entry {
    /// The effective status. An empty status counts as `UP`.
    var displayStatus: String { status.isEmpty ? "UP" : status }

    var isUp: Bool { instance?.isAnswering != false && health?.state.isHealthy != false }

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
