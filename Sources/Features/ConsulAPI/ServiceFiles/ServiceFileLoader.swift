import Files
import FoundationEssentials
import HealthChecks
import Settings

/// Reads the files of `--consul-config-dir`. A file or directory that cannot be read retains its last good content.
struct ServiceFileLoader: Sendable {
    enum Outcome {
        case unchanged
        /// Something has changed, and is read once it stays the same until the next scan. That skips files that are
        /// partly written, or that an editor has deleted in order to replace them.
        case changing
        case loaded
    }

    /// The files of one directory, or a single file.
    private struct Listing: Equatable {
        let root: String
        var paths: [String] = []
        var statuses: [FileStatus?] = []
        var hclPaths: [String] = []
        var error: UserError?
    }

    private static let maxFileBytes = 4 << 20
    private static let maxFilesPerDirectory = 10_000

    private let node: NodeRecord
    private let policy: TargetPolicy
    private var loaded: [Listing] = []
    private var changing: [Listing]?
    /// The last good content of each file, by the path that the setting names.
    private var files: [String: [ServiceFile]] = [:]

    private(set) var definitions = ServiceDefinitions()
    private(set) var errors: [UserError] = []
    private(set) var warnings: [String] = []

    init(node: NodeRecord, policy: TargetPolicy) {
        self.node = node
        self.policy = policy
    }

    var fileCount: Int { files.values.reduce(0) { $0 + $1.count } }

    /// - Parameter isForced: Whether to read the files immediately, changed or not.
    @discardableResult
    mutating func scan(_ roots: [String], isForced: Bool) -> Outcome {
        var seen: Set<String> = []
        let listings = roots.filter { seen.insert($0).inserted }.map(Self.list)
        let previous = changing.take()
        if !isForced {
            guard listings != loaded else { return .unchanged }
            guard listings == previous else {
                changing = listings
                return .changing
            }
        }
        load(listings)
        return .loaded
    }

    private mutating func load(_ listings: [Listing]) {
        let old = files
        (loaded, files, errors) = (listings, [:], [])
        for listing in listings {
            if let error = listing.error {
                errors.append(error)
                files[listing.root] = old[listing.root]
                continue
            }
            let lastGood = Dictionary((old[listing.root] ?? []).map { ($0.path, $0) }) { first, _ in first }
            var current: [ServiceFile] = []
            for path in listing.paths {
                do throws(UserError) {
                    current.append(try read(path))
                } catch {
                    errors.append(error)
                    if let file = lastGood[path] { current.append(file) }
                }
            }
            files[listing.root] = current
        }
        let merged = ServiceDefinitions(listings.flatMap { files[$0.root] ?? [] })
        do throws(UserError) {
            try merged.validate(on: node, policy: policy)
            definitions = merged
        } catch {
            errors.append(error)
        }
        warnings =
            listings.flatMap(\.hclPaths).map { "\($0): skipped, because regdns does not read HCL; convert it to JSON" }
            + merged.warnings
    }

    private func read(_ path: String) throws(UserError) -> ServiceFile {
        let text: [UInt8]
        do throws(TextFile.ReadError) {
            text = try TextFile.utf8(path, maxBytes: Self.maxFileBytes)
        } catch {
            throw ServiceFile.error(at: path, error.why)
        }
        let file = try ServiceFile(path: path, text: text, on: node)
        try ServiceDefinitions([file]).validate(on: node, policy: policy)
        return file
    }

    /// Lists a directory as Consul does: in alphabetical order, and without its subdirectories.
    private static func list(_ root: String) -> Listing {
        var listing = Listing(root: root)
        func failed(_ why: String) -> Listing {
            let error = UserError(
                what: "--consul-config-dir \(root)", why: why, remedy: "pass a readable directory or JSON file")
            return Listing(root: root, error: error)
        }
        var paths = [root]
        if FileStatus(root)?.kind != .file {
            if let kind = FileStatus(root)?.kind, kind != .directory { return failed("is \(kind.rawValue)") }
            do {
                // Editors and Kubernetes keep their own files under hidden names.
                paths = try FileManager.default.contentsOfDirectory(atPath: root).sorted()
                    .filter { !$0.hasPrefix(".") && ($0.hasSuffix(".json") || $0.hasSuffix(".hcl")) }
                    .map { root.hasSuffix("/") ? root + $0 : "\(root)/\($0)" }
            } catch {
                return failed(TextFile.reason(of: error))
            }
        }
        guard paths.count <= maxFilesPerDirectory else {
            return failed("has \(paths.count) files; the limit is \(maxFilesPerDirectory)")
        }
        for path in paths {
            let status = FileStatus(path)
            guard status?.kind != .directory else { continue }
            if path.hasSuffix(".hcl") {
                listing.hclPaths.append(path)
            } else {
                listing.paths.append(path)
                listing.statuses.append(status)
            }
        }
        return listing
    }
}
