/// The column and direction by which a list is sorted.
struct ListOrder: Sendable {
    /// A sortable column. The raw value is the `sort` query parameter.
    enum Field: String, Sendable {
        case health, name, instances, source, namespace, id, endpoint, status
    }

    /// A row's value in the sorted column. Numbers are compared first, then text without regard to case.
    struct Key {
        let number: Int
        let text: String

        init(number: Int = 0, text: String = "") {
            self.number = number
            self.text = text.caseFolded
        }
    }

    let field: Field
    let isDescending: Bool
    private let defaultField: Field

    /// - Parameter fields: the list's sortable columns other than the default one.
    init(_ pageRequest: PageRequest, default defaultField: Field, or fields: [Field]) {
        field = fields.first { $0.rawValue == pageRequest["sort"] } ?? defaultField
        isDescending = pageRequest["order"] == "desc"
        self.defaultField = defaultField
    }

    var isDefault: Bool { field == defaultField && !isDescending }

    /// The query parameters that select this order.
    var query: [(name: String, value: String?)] { isDefault ? [] : Self.query(field, isDescending: isDescending) }

    /// The query parameters for a click on a column heading: ascending first, then descending.
    func query(toggling other: Field) -> [(name: String, value: String?)] {
        Self.query(other, isDescending: other == field && !isDescending)
    }

    private static func query(_ field: Field, isDescending: Bool) -> [(name: String, value: String?)] {
        [("sort", field.rawValue), ("order", isDescending ? "desc" : nil)]
    }

    /// One page of the sorted rows. Rows with equal keys are in ascending order of name.
    ///
    /// - Parameter groups: A key for each row that precedes the selected order.
    func page<Row>(_ part: ListPage, of rows: [Row], groups: [String]? = nil, name: (Row) -> String, key: (Row) -> Key)
        -> [Row]
    {
        let keys = rows.map(key)
        let names = rows.map { name($0).caseFolded }
        let indices = rows.indices.sorted { a, b in
            if let groups, groups[a] != groups[b] { return groups[a] < groups[b] }
            if keys[a].number != keys[b].number { return (keys[a].number < keys[b].number) != isDescending }
            if keys[a].text != keys[b].text { return (keys[a].text < keys[b].text) != isDescending }
            return names[a] < names[b]
        }
        return indices[part.range].map { rows[$0] }
    }

    /// Pads each run of digits with zeros, so that 10.0.0.2 sorts before 10.0.0.10.
    static func paddingNumbers(in text: String) -> String {
        let portDigits = 5
        let zero = UInt8(ascii: "0")
        var padded: [UInt8] = []
        padded.reserveCapacity(text.utf8.count + 4 * portDigits)
        var digits = 0
        func padRun() {
            if digits > 0, digits < portDigits {
                padded.insert(contentsOf: repeatElement(zero, count: portDigits - digits), at: padded.count - digits)
            }
            digits = 0
        }
        for byte in text.utf8 {
            if byte &- zero < 10 { digits += 1 } else { padRun() }
            padded.append(byte)
        }
        padRun()
        return String(decoding: padded, as: UTF8.self)
    }
}

extension String {
    /// The text in lower case. Most names are lower-case ASCII already and are returned without a copy.
    var caseFolded: String { utf8.contains { $0 &- 0x41 < 26 || $0 >= 0x80 } ? lowercased() : self }
}

extension Sequence<String> {
    func sortedIgnoringCase() -> [String] { sorted { ($0.caseFolded, $0) < ($1.caseFolded, $1) } }
}
