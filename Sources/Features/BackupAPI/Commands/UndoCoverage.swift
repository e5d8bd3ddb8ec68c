import CommandSupport
import ServerRuntime
import Settings

/// Divides the changes of an import or a restore into those that an undo reverts, and those without a history.
struct UndoCoverage: Sendable {
    private(set) var size = UndoableChange.Size()
    var discoveredCount: Int = 0
    private var uncovered: [EntryID.Kind: Int] = [:]
    private var hasCheckResults: Bool = false

    /// - Parameter bytes: The size of the entry's lines before and after the change.
    mutating func add(_ kind: EntryID.Kind, bytes: Int, hasHistory: Bool) {
        guard hasHistory else { return uncovered[kind, default: 0] += 1 }
        size.changes += 1
        size.bytes += bytes
    }

    mutating func addCheckResults() { hasCheckResults = true }

    /// Names the changes that an undo will not revert.
    func warn(about what: String) {
        var parts: [String] = uncovered.sorted { $0.key.noun < $1.key.noun }.map { kind, count in
            let noun: String = kind == .key ? "plain key" : kind.noun
            return "\(count) " + (count == 1 ? noun : kind == .directory ? "directories" : noun + "s")
        }
        if discoveredCount > 0 {
            parts.append("\(discoveredCount) discovered instance" + (discoveredCount == 1 ? "" : "s"))
        }
        if hasCheckResults { parts.append("the results of Consul checks") }
        guard let last = parts.popLast() else { return }
        let list: String = parts.isEmpty ? last : parts.joined(separator: ", ") + " and " + last
        let notice = UserError(
            what: what, why: "changes \(list), which an undo will not revert", remedy: UndoableChange.remedy)
        StandardStreams.printError(notice.description)
    }
}
