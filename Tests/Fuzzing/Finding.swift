/// A property that does not hold for an input.
struct Finding: Error, CustomStringConvertible {
    let description: String

    init(_ message: String, file: StaticString = #fileID, line: UInt = #line) {
        description = "\(file):\(line): \(message)"
    }
}

/// Throws a ``Finding`` unless `condition` is true.
func check(
    _ condition: Bool, _ message: @autoclosure () -> String, file: StaticString = #fileID, line: UInt = #line
) throws(Finding) {
    if !condition { throw Finding(message(), file: file, line: line) }
}

/// Throws a ``Finding`` that shows both values unless they are equal.
func checkEqual<Value: Equatable>(
    _ actual: Value, _ expected: Value, _ message: @autoclosure () -> String, file: StaticString = #fileID,
    line: UInt = #line
) throws(Finding) {
    try check(actual == expected, "\(message()): got \(actual), expected \(expected)", file: file, line: line)
}
