import APISupport
import RegistryStore

/// Who may see a lookup.
struct Audience: Hashable, Sendable {
    enum Level: Int, Comparable, Sendable {
        /// A name of a service, which every token of the namespace may read.
        case service
        /// Another name in a domain of the namespace.
        case domain
        /// A name outside all domains, which only operators see.
        case server

        static func < (a: Level, b: Level) -> Bool { a.rawValue < b.rawValue }
    }

    static let server = Audience(namespace: .default, level: .server)

    let namespace: Namespace
    let level: Level

    /// See `ActivityDetail.tenant`.
    var tenant: Int { level == .server ? 0 : namespace.hashValue }
}

/// What the author of a request may see.
struct Viewer: Sendable {
    /// Nil for all namespaces.
    let namespace: Namespace?
    let level: Audience.Level

    func sees(_ audience: Audience) -> Bool {
        audience.level <= level && (audience.level == .server || namespace ?? audience.namespace == audience.namespace)
    }
}

extension Viewer {
    /// - Parameter selected: The namespace that an operator has chosen.
    init(_ invocation: Invocation, selected: String?) {
        switch invocation.visibility {
        case .all: self.init(namespace: selected.map { Namespace($0) }, level: selected == nil ? .server : .domain)
        case _ where ScopedAccess.current != nil: self.init(namespace: invocation.namespace, level: .service)
        case .server: self.init(namespace: invocation.namespace, level: .server)
        case .tenant: self.init(namespace: invocation.namespace, level: .domain)
        }
    }
}
