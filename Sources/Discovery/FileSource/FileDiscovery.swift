import Basics
import Catalogs

extension SourceFactory {
    /// How long, in milliseconds, a file's instances stay in the cluster after the last node that has the file stops.
    /// It is long because files describe static services.
    private static let fileLease: Int64 = 24 * 3_600_000

    func files() throws(UserError) -> CatalogsPart.Source? {
        guard let path = settings.catalogFiles else { return nil }
        let folder = try CatalogDirectory(path, checks: CatalogFileWarnings(settings), logger: logs.logger("catalogs"))
        var rules = CatalogRules(source: "files", node: settings.node, lease: Self.fileLease)
        // Retry quickly: checking for the directory is cheap, and an operator is waiting for it.
        rules.pauses.longest = 2_000
        return CatalogsPart.Source(
            follower: follow(folder, rules), place: path, reload: { folder.reload() }, warnings: { folder.nameWarnings }
        )
    }
}
