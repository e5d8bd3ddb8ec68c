import FoundationEssentials
package import Memberlist

/// Persists the most recently known peers for the next start, as a JSON array of `ADDRESS:PORT` strings.
package struct CandidateFile: Sendable {
    static let maxBytes = 65_536

    /// The file exists but is not a valid address list.
    package struct Malformed: Error, CustomStringConvertible {
        package let path: String
        package var description: String {
            "\(path) is not a JSON array of ADDRESS:PORT strings and will be overwritten"
        }
    }

    private let path: String

    package init(path: String) { self.path = path }

    /// Returns the saved addresses, or an empty list if the file does not exist.
    package func read() throws -> [GossipAddress] {
        guard FileManager.default.fileExists(atPath: path) else { return [] }
        guard let data = FileManager.default.contents(atPath: path), data.count <= Self.maxBytes,
            let texts = try? JSONDecoder().decode([String].self, from: data)
        else { throw Malformed(path: path) }
        return try texts.map { text in
            guard let seed = try? Seed(text), case .address(let address) = seed else { throw Malformed(path: path) }
            return address
        }
    }

    package func write(_ addresses: [GossipAddress]) throws {
        try JSONEncoder().encode(addresses.map(\.description)).write(to: URL(filePath: path), options: .atomic)
    }
}
