import Catalog
import Discovery
import RegistryStore

/// What is known about one catalog file, from its latest content and the earlier ones.
///
/// A mistake must not take an instance out of DNS, so the file removes nothing until the mistake is fixed.
struct FileState: Sendable {
    let path: String
    let namespace: Namespace
    /// The last content that parsed.
    private(set) var content: SourceFile?
    /// The error from the latest read, if it failed.
    private(set) var parseError: CatalogProblem?
    /// The instances that only an earlier content has without a mistake. Nil unless the content has one.
    private var retained: [SourceItem]?
    /// The incomplete entries that no edit has added, and that therefore do not prevent removals.
    private var tolerated: Set<[UInt8]>?
    /// False until the file has been read without a mistake. The registry may hold its instances from before a restart.
    private var knowsInstances: Bool = false

    init(path: String, namespace: Namespace) { (self.path, self.namespace) = (path, namespace) }

    mutating func update(to file: SourceFile) {
        let previous: [SourceItem] = items
        let faulty: [SourceFile.InvalidEntry] = file.invalidEntries + file.mistyped.map(\.entry)
        let hasMistake: Bool = faulty.contains { !$0.isIncomplete || tolerated?.contains($0.text) == false }
        (content, parseError) = (file, nil)
        if hasMistake {
            let listed: Set<String> = Set(file.items.map(\.id)).subtracting(newlyMistyped.map(\.id))
            retained = previous.filter { !listed.contains($0.id) }
            tolerated = tolerated ?? Set(faulty.map(\.text))
        } else {
            (retained, tolerated, knowsInstances) = (nil, Set(faulty.map(\.text)), true)
        }
    }

    mutating func fail(with error: CatalogProblem) { parseError = error }

    /// The problem that makes `check-config` fail.
    var error: CatalogProblem? { parseError ?? content?.invalidEntries.first { !$0.isIncomplete }?.problem }

    var reading: SourceReading {
        var reading = SourceReading(items: items, unknown: knowsInstances ? nil : namespace)
        let remedy: String = "keeping its previous instances until it is fixed"
        if let parseError {
            reading.warnings = ["\(parseError.location(in: path)): \(parseError.error); \(remedy)"]
        } else {
            let effect: String = retained == nil ? "skipped the entry" : "skipped the entry, and the file is \(remedy)"
            reading.warnings = (content?.invalidEntries ?? []).map {
                "\($0.problem.location(in: path)): \($0.problem.error); \(effect)"
            }
            for (_, entry) in newlyMistyped {
                reading.warnings.append(
                    "\(entry.problem.location(in: path)): \(entry.problem.error); the file is \(remedy)")
            }
        }
        return reading
    }

    private var newlyMistyped: [(id: String, entry: SourceFile.InvalidEntry)] {
        content?.mistyped.filter { tolerated?.contains($0.entry.text) == false } ?? []
    }

    private var items: [SourceItem] {
        let retainedIDs: Set<String> = Set(retained?.map(\.id) ?? [])
        return (content?.items ?? []).filter { !retainedIDs.contains($0.id) } + (retained ?? [])
    }
}
