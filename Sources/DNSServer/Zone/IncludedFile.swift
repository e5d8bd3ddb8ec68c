/// A file that a zone file includes: where it is, and who reads it.
package enum IncludedFile {
    /// Why a file cannot be read, in words that follow "it".
    package struct Unreadable: Error, Hashable, Sendable {
        package var why: String

        package init(why: String) { self.why = why }
    }

    /// Gives the octets of a file, no more than so many; called for each file that a zone file includes, so that
    /// whoever follows changes knows all of them, missing ones too.
    package typealias Reader = (_ path: String, _ octetsMax: Int) throws(Unreadable) -> [UInt8]

    /// For zone files that stand alone.
    package static let none: @Sendable (String, Int) throws(Unreadable) -> [UInt8] = { _, _ throws(Unreadable) in
        throw Unreadable(why: "cannot be included here")
    }

    /// The most files that are open at a time, each included by the one before.
    static let depthMax = 16
    /// The most files of a zone.
    static let countMax = 10_000

    /// The path of the file that a zone file calls `name`: relative to the zone file's folder, also in files that are
    /// included themselves. So has BIND it when that folder is its `directory`.
    static func path(_ name: String, zoneFile: String) -> String {
        name.hasPrefix("/") ? name : folder(of: zoneFile) + name
    }

    /// Whether a file lies in the zone file's folder or below it.
    static func isBeside(_ zoneFile: String, _ file: String) -> Bool {
        let folder = folder(of: zoneFile)
        let rest = file.dropFirst(folder.count)
        return file.hasPrefix(folder) && !rest.hasPrefix("/") && !rest.split(separator: "/").contains("..")
    }

    /// With its last slash; empty for the current one.
    private static func folder(of file: String) -> Substring {
        file.lastIndex(of: "/").map { file[...$0] } ?? ""
    }
}
