package import RegistryStore

/// A v2 directory that a client created explicitly, as `regdns backup` and `regdns restore` see it.
package struct ExplicitDirectory: Sendable {
    package let path: [UInt8]
    /// Whether it has a TTL. Everything below it then expires with it.
    package let expires: Bool

    /// Nil for the entries of `Namespace.Kind.directories` that are not directories.
    package init?(_ entry: Entry) {
        guard let path = DirectoryMarker.path(of: entry.key) else { return nil }
        self.path = path
        expires = DirectoryMarker(entry).end != nil
    }

    /// The store's key for a directory, in `Namespace.Kind.directories`.
    package static func storeKey(of path: [UInt8]) -> [UInt8] { DirectoryMarker.key(of: path) }

    /// The store's value for a directory without a TTL.
    package static var permanentValue: [UInt8] { DirectoryMarker(end: nil).value }

    /// Whether `path` or one of its parents is a directory with a TTL.
    ///
    /// - Parameter lookUp: returns the entry for a `storeKey`.
    package static func expires(_ path: [UInt8], lookUp: ([UInt8]) -> Entry?) -> Bool {
        let ends = path.indices.dropFirst().filter { path[$0] == UInt8(ascii: "/") } + [path.count]
        return ends.contains { end in
            lookUp(storeKey(of: Array(path[..<end]))).flatMap { ExplicitDirectory($0) }?.expires == true
        }
    }
}
