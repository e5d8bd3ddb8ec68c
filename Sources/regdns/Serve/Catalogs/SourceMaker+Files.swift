import Basics
import Catalogs

extension SourceMaker {
    /// How long what a file says stays in a cluster when no node that has the file runs any more. Files tell of what
    /// does not come and go, and a node may be away for long.
    private static let fileLease: Int64 = 24 * 3_600_000

    func files() throws(UserError) -> CatalogsPart.Source? {
        guard let path = settings.catalogFiles else { return nil }
        let folder = try CatalogFolder(path, checks: CatalogFileWarnings(settings), logger: logs.logger("catalogs"))
        var rules = CatalogRules(source: "files", node: settings.node, lease: Self.fileLease)
        // To look for a folder costs nothing, and its owner waits for it.
        rules.pauses.longest = 2_000
        return CatalogsPart.Source(
            follower: follow(folder, rules), place: path, reload: { folder.reload() }, warnings: { folder.nameWarnings }
        )
    }
}
