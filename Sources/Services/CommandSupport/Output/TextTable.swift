import Basics

/// A text table with two spaces between columns and no trailing spaces. Cells are never wrapped.
package struct TextTable: Sendable {
    package struct Column: Sendable {
        let title: String
        /// Whether the column is right-aligned.
        var isNumber: Bool
        /// How cells may be truncated, or nil if they never are.
        var cut: TextWidth.Cut?
        /// The drop priority. If the table is too wide after truncation, the column with the highest value is dropped
        /// first. A column with 0 is never dropped.
        var dropPriority: Int
        /// A default value. On a terminal, the column is hidden if every row has this value.
        var defaultValue: String?

        package init(
            title: String, isNumber: Bool = false, cut: TextWidth.Cut? = nil, dropPriority: Int = 0,
            defaultValue: String? = nil
        ) {
            self.title = title
            self.isNumber = isNumber
            self.cut = cut
            self.dropPriority = dropPriority
            self.defaultValue = defaultValue
        }
    }

    package struct Cell: Sendable, ExpressibleByStringLiteral {
        let text: String
        var tone: Screen.Tone?

        package init(_ text: String, _ tone: Screen.Tone? = nil) {
            self.text = PlainText.oneLine(text)
            self.tone = tone
        }

        package init(stringLiteral text: String) { self.init(text) }
    }

    var columns: [Column]
    package var rows: [[Cell]]

    package init(columns: [Column], rows: [[Cell]]) {
        self.columns = columns
        self.rows = rows
    }

    /// Adds columns on the right, with one list of cells for each row.
    package mutating func append(_ columns: [Column], cells: [[Cell]]) {
        self.columns += columns
        rows = zip(rows, cells).map { $0 + $1 }
    }

    /// The minimum column widths while a column can still be dropped.
    private static let narrowest = (droppable: 12, permanent: 36)
    private static let gap = 2

    package func text(on screen: Screen) -> String { lines(on: screen).joined(separator: "\n") }

    /// Returns the header followed by one line per row.
    package func lines(on screen: Screen) -> [String] {
        let (shown, widths) = layout(screen)
        let header = columns.map { Cell($0.title, .faint) }
        return ([header] + rows).map { cells in
            var line = ""
            var blanks = 0
            for (index, width) in zip(shown, widths) where index < cells.count {
                let (cell, column) = (cells[index], columns[index])
                let text = width.isCut ? TextWidth.cut(cell.text, to: width.columns, column.cut ?? .end) : cell.text
                let missing = width.columns - TextWidth.of(text)
                if column.isNumber { blanks += missing }
                if !text.isEmpty {
                    line += String(repeating: " ", count: blanks) + screen.show(text, cell.tone)
                    blanks = 0
                }
                blanks += Self.gap + (column.isNumber ? 0 : missing)
            }
            return line
        }
    }

    // MARK: Widths

    private struct Width {
        var columns: Int
        var isCut = false
    }

    /// Returns the indices of the visible columns and their widths.
    private func layout(_ screen: Screen) -> (shown: [Int], widths: [Width]) {
        let natural = columns.indices.map { index in
            rows.reduce(TextWidth.of(columns[index].title)) { width, cells in
                index < cells.count ? max(width, TextWidth.of(cells[index].text)) : width
            }
        }
        var shown = Array(columns.indices)
        guard let available = screen.columns else { return (shown, natural.map { Width(columns: $0) }) }
        shown.removeAll { index in
            guard let defaultValue = columns[index].defaultValue else { return false }
            return rows.allSatisfy { index < $0.count && $0[index].text == defaultValue }
        }
        while true {
            let widths = fit(shown, natural, available) { index in
                columns[index].dropPriority > 0 ? Self.narrowest.droppable : Self.narrowest.permanent
            }
            if let widths { return (shown, widths) }
            let last = shown.filter { columns[$0].dropPriority > 0 }.max {
                columns[$0].dropPriority < columns[$1].dropPriority
            }
            guard let last else { break }
            shown.removeAll { $0 == last }
        }
        // No more columns can be dropped, so truncate as far as necessary.
        return (shown, fit(shown, natural, available) { _ in 1 } ?? shown.map { Width(columns: natural[$0]) })
    }

    /// Narrows the widest truncatable columns until the table fits in `available`. Returns nil if it cannot fit.
    private func fit(_ shown: [Int], _ natural: [Int], _ available: Int, narrowest: (Int) -> Int) -> [Width]? {
        var widths = shown.map { Width(columns: natural[$0]) }
        var excess = widths.reduce(Self.gap * (shown.count - 1)) { $0 + $1.columns } - available
        while excess > 0 {
            let widest = widths.indices.filter { index in
                columns[shown[index]].cut != nil && widths[index].columns > narrowest(shown[index])
            }.max { widths[$0].columns < widths[$1].columns }
            guard let widest else { return nil }
            widths[widest] = Width(columns: widths[widest].columns - 1, isCut: true)
            excess -= 1
        }
        return widths
    }
}
