/// Suggests corrections for misspelled words.
package enum EditDistance {
    /// Returns the number of insertions, deletions, substitutions and adjacent transpositions that turn one string into
    /// the other. O(n · m).
    package static func between(_ first: String, _ second: String) -> Int {
        let a = Array(first.utf8)
        let b = Array(second.utf8)
        var beforeLast: [Int] = []
        var last = Array(0...b.count)
        for i in a.indices {
            var row = [i + 1]
            row.reserveCapacity(b.count + 1)
            for j in b.indices {
                var best = min(last[j] + (a[i] == b[j] ? 0 : 1), last[j + 1] + 1, row[j] + 1)
                if i > 0, j > 0, a[i] == b[j - 1], a[i - 1] == b[j] { best = min(best, beforeLast[j - 1] + 1) }
                row.append(best)
            }
            beforeLast = last
            last = row
        }
        return last[b.count]
    }

    /// Returns the closest word in `known`, or nil if that is empty. Only the first 64 characters of `word` are
    /// compared, to limit the cost of arbitrary input.
    package static func nearest(to word: String, among known: [String]) -> String? {
        let word = String(word.prefix(64))
        return known.map { ($0, between(word, $0)) }.min { ($0.1, $0.0) < ($1.1, $1.0) }?.0
    }
}

extension EditDistance {
    /// Like `suggestionText`, for the end of a message: `; did you mean 'WORD'?`.
    package static func hint(_ word: String, among known: [String]) -> String {
        let text: String = suggestionText(word.lowercased(), among: known)
        return text.isEmpty ? "" : "; " + text.dropLast()
    }

    /// Returns `did you mean 'WORD'? ` if a known word differs in at most a third of its letters, or else an empty
    /// string.
    ///
    /// - Parameter shown: Formats the suggestion as the user would type it.
    package static func suggestionText(
        _ word: String, among known: some Sequence<String>, shown: (String) -> String = { $0 }
    ) -> String {
        guard let nearest = nearest(to: word, among: Array(known)), nearest != word,
            between(String(word.prefix(64)), nearest) <= max(1, nearest.utf8.count / 3)
        else { return "" }
        return "did you mean \(PlainText.quoted(shown(nearest)))? "
    }
}
