import Basics

/// Counts the entries that a parser skips, and describes the first of them.
struct SkippedEntries: Equatable, Sendable {
    /// The maximum number of entries that are reported individually.
    static let maxWarnings = 10

    let path: String
    private(set) var count = 0
    /// The first entry and its line.
    private(set) var firstEntry: String?
    private var messages: [String] = []

    init(path: String) { self.path = path }

    /// Messages about the first entries, followed by the number of the others.
    var warnings: [String] {
        let unreported = count - messages.count
        return messages + (unreported > 0 ? ["\(path): skipped \(unreported) more invalid entries"] : [])
    }

    mutating func add(_ text: ArraySlice<UInt8>, line: Int, _ problem: String, expected: String) {
        count += 1
        guard messages.count < Self.maxWarnings else { return }
        let entry = PlainText.quoted(String(decoding: text, as: UTF8.self))
        if firstEntry == nil { firstEntry = PlainText.oneLine("\(entry) on line \(line)") }
        messages.append(PlainText.oneLine("\(path):\(line): \(entry) \(problem) and is skipped; expected \(expected)"))
    }
}
