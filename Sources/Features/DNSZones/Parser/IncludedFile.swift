/// Path resolution and limits for `$INCLUDE`.
package enum IncludedFile {
    /// The reason a file cannot be read, phrased to follow "it".
    package struct Unreadable: Error, Hashable, Sendable {
        package var why: String

        package init(why: String) { self.why = why }
    }

    /// Reads a file of at most `maxBytes` bytes. It is called for every included file, even a missing one, so that the
    /// caller can watch them all for changes.
    package typealias Reader = (_ path: String, _ maxBytes: Int) throws(Unreadable) -> [UInt8]

    /// A reader that rejects all includes.
    package static let none: @Sendable (String, Int) throws(Unreadable) -> [UInt8] = { _, _ throws(Unreadable) in
        throw Unreadable(why: "cannot be included here")
    }

    /// The maximum nesting depth of includes.
    static let maxDepth = 16
    /// The maximum number of files in a zone.
    static let maxCount = 10_000

    /// Resolves an include path relative to the top-level zone file's folder, even in nested includes. This matches
    /// BIND when that folder is its `directory`.
    static func path(_ name: String, zoneFile: String) -> String {
        name.hasPrefix("/") ? name : directoryPrefix(of: zoneFile) + name
    }

    /// Whether a file lies in the zone file's folder or below it.
    static func isBeside(_ zoneFile: String, _ file: String) -> Bool {
        let directoryPrefix = directoryPrefix(of: zoneFile)
        let rest = file.dropFirst(directoryPrefix.count)
        return file.hasPrefix(directoryPrefix) && !rest.hasPrefix("/") && !rest.split(separator: "/").contains("..")
    }

    /// Returns a file's folder with a trailing slash, or an empty string for the current directory.
    private static func directoryPrefix(of file: String) -> Substring {
        file.lastIndex(of: "/").map { file[...$0] } ?? ""
    }
}
