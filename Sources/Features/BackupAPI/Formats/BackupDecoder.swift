import JSON

/// Verifies a backup line by line. Entries must not be trusted until `finish` has returned.
struct BackupDecoder {
    /// What a complete backup contains.
    struct Summary: Hashable, Sendable {
        let header: BackupHeader
        /// In file order, including those without entries.
        let namespaces: [String]
        let entryCount: Int
    }

    private static let namespacePrefix = Array(#"{"namespace":"#.utf8)
    private static let trailerPrefix = Array(#"{"end":"#.utf8)

    private let checksum = LineChecksum()
    private var header: BackupHeader?
    private var namespaces: [String] = []
    /// Compared as bytes, because canonically equivalent Unicode names are different namespaces.
    private var seenNamespaces: Set<[UInt8]> = []
    private var lineNumber = 0
    private var isComplete = false
    private(set) var entryCount = 0

    init() {}

    /// Consumes the next line, without its newline.
    ///
    /// - Returns: the index in `Summary.namespaces` of the entry's namespace, or nil if the line is not an entry.
    @discardableResult
    mutating func decode(_ line: [UInt8]) throws(BackupFormatError) -> Int? {
        lineNumber += 1
        guard !isComplete else { throw corrupted("there is data after the trailer") }
        guard header != nil else {
            header = try BackupHeader(line: line)
            checksum.add(line)
            return nil
        }
        if line.starts(with: Self.trailerPrefix) {
            try verify(trailer: line)
            return nil
        }
        checksum.add(line)
        if line.starts(with: Self.namespacePrefix) {
            try beginNamespace(line)
            return nil
        }
        guard !namespaces.isEmpty else { throw corrupted("expected a namespace before the first entry") }
        entryCount += 1
        return namespaces.count - 1
    }

    /// Call at the end of the input.
    func finish() throws(BackupFormatError) -> Summary {
        guard let header else { throw .notABackup(format: nil) }
        guard isComplete else { throw .truncated }
        return Summary(header: header, namespaces: namespaces, entryCount: entryCount)
    }

    private mutating func beginNamespace(_ line: [UInt8]) throws(BackupFormatError) {
        guard let name = (try? JSONValue.parse(line))?.member("namespace")?.stringValue, !name.isEmpty else {
            throw corrupted("expected the name of a namespace")
        }
        guard seenNamespaces.insert(Array(name.utf8)).inserted else { throw corrupted("the namespace appears twice") }
        namespaces.append(name)
    }

    private mutating func verify(trailer line: [UInt8]) throws(BackupFormatError) {
        let expected = checksum.trailer(entryCount: entryCount)
        guard line == expected else {
            if expected.starts(with: line) { throw .truncated }
            throw .corrupted(line: nil, reason: "the checksum does not match the content")
        }
        isComplete = true
    }

    private func corrupted(_ reason: String) -> BackupFormatError { .corrupted(line: lineNumber, reason: reason) }
}
