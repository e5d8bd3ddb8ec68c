package import APISupport

/// A mistake in a catalog file. One that is thrown makes the file or the entry unusable. The others are warnings,
/// except in `regdns apply`.
package struct CatalogProblem: Error, Hashable, Sendable {
    /// The line and column; nil if the problem concerns the whole file.
    package private(set) var location: String?
    /// The message, which starts with the name of the field if there is one.
    package let error: String
    /// The message of a reader that goes on.
    package let warning: String

    package init(_ message: String) { (error, warning) = (message, message) }

    package init(_ field: IgnoredField) { (error, warning) = (field.error, field.warning) }

    init(duplicate path: String) {
        error = "\(path): duplicate field; remove one"
        warning = "\(path): duplicate field; only the last value is used"
    }

    package func at(_ location: String?) -> CatalogProblem {
        var copy: CatalogProblem = self
        copy.location = location
        return copy
    }

    /// Returns the file's path with the line and column.
    package func location(in path: String) -> String { path + (location.map { ":" + $0 } ?? "") }
}
