import Foundation

/// The B-tree of an SQLite WITHOUT ROWID table. Its depth depends on row lengths, which vary by a few bytes between
/// runs.
struct TablePages {
    private static let pageSize = 4096
    /// The page type of an interior page, then the offsets of the cell count, the rightmost child pointer and the cell
    /// pointer array.
    private static let (inner, cellCount, rightmost, cells): (UInt8, Int, Int, Int) = (2, 3, 8, 12)

    var file: Data
    let root: Int

    /// Returns the left child page of a cell.
    func child(_ cell: Int, of page: Int) -> Int { integer(at: offset(ofCell: cell, in: page), byteCount: 4) }

    mutating func setChild(_ cell: Int, of page: Int, to other: Int) {
        let offset = offset(ofCell: cell, in: page)
        for index in 0..<4 { file[offset + index] = UInt8(truncatingIfNeeded: other >> (24 - 8 * index)) }
    }

    /// The parent of the first leaf page. Unlike the root, it is sure to have several cells.
    var parentOfFirstLeaf: Int {
        var page = root
        while isInner(child(0, of: page)) { page = child(0, of: page) }
        return page
    }

    var lastLeaf: Int {
        var page = root
        while isInner(page) { page = integer(at: start(of: page) + Self.rightmost, byteCount: 4) }
        return page
    }

    private func isInner(_ page: Int) -> Bool { file[start(of: page)] == Self.inner }

    private func start(of page: Int) -> Int { (page - 1) * Self.pageSize }

    private func offset(ofCell cell: Int, in page: Int) -> Int {
        precondition(cell < integer(at: start(of: page) + Self.cellCount, byteCount: 2), "the page has fewer cells")
        return start(of: page) + integer(at: start(of: page) + Self.cells + 2 * cell, byteCount: 2)
    }

    private func integer(at offset: Int, byteCount: Int) -> Int {
        file[offset..<offset + byteCount].reduce(0) { $0 << 8 | Int($1) }
    }
}
