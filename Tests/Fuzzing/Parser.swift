/// The source files that parse one format, and the line coverage that fuzzing must reach in them.
package struct Parser: Sendable {
    /// The name in the coverage report, without spaces.
    package let name: String
    /// Files and folders, relative to the repository root.
    package let paths: [String]
    package let minimumCoveragePercent: Int

    init(_ name: String, paths: [String], minimumCoveragePercent: Int = 85) {
        self.name = name
        self.paths = paths
        self.minimumCoveragePercent = minimumCoveragePercent
    }

    /// Returns the paths of Swift files in a folder of `Sources`.
    static func files(in folder: String, _ names: String...) -> [String] {
        names.map { "Sources/\(folder)/\($0).swift" }
    }
}
