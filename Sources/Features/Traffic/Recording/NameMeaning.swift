/// What a looked-up name refers to.
struct NameMeaning: Sendable {
    let kind: NameKind
    let audience: Audience
    /// Also set if no such service exists, so that a deleted service still has its clients.
    var service: ServiceID?
    /// The other services that the name leads to as an alias.
    var aliased: [ServiceID] = []
}

/// The raw values are those of the HTTP API.
enum NameKind: String, Sendable {
    /// A name in one of our zones that exists.
    case own
    case missing
    /// A missing name that results from a resolver appending one of our domains to another name.
    case searchListMiss = "search_list_miss"
    /// A name outside our zones, which is usually forwarded.
    case external
    case blocked

    /// The lines of the graph.
    enum Line: String, CaseIterable, Sendable {
        case own, missing, external
        case searchListMiss = "search_list_miss"
    }

    var isExternal: Bool { self == .external || self == .blocked }

    var line: Line { Line(rawValue: rawValue) ?? .external }
}
