package import Foundation

/// Loads files from the `Tests` directory, so that tests need no bundle resources.
package enum TestFiles {
    package static let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()

    package static func json<Value: Decodable>(_ path: String, as type: Value.Type) throws -> Value {
        try JSONDecoder().decode(type, from: Data(contentsOf: tests.appendingPathComponent(path)))
    }
}
