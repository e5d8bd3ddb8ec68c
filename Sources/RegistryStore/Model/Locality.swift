/// Where an instance, a client or a node is. Like DNS names, both parts ignore case, so they are lowercased.
package struct Locality: Hashable, Sendable, CustomStringConvertible {
    /// Empty for a bare zone.
    package private(set) var region: String
    /// Empty if only the region is known, which Consul allows.
    package let zone: String

    /// What `init(_:)` accepts, for error messages.
    package static let expectedForm: String = "REGION/ZONE or ZONE, each of \(expectedName)"
    package static let expectedName: String = "at most 63 letters, digits, hyphens, underscores and dots"

    /// Returns nil if a part is invalid, or if both are empty.
    package init?(region: String, zone: String) {
        guard Self.isName(region), Self.isName(zone), !region.isEmpty || !zone.isEmpty else { return nil }
        self.region = region.lowercased()
        self.zone = zone.lowercased()
    }

    /// Parses `REGION/ZONE`, `ZONE` or `REGION/`.
    package init?(_ text: String) {
        guard let slash = text.utf8.firstIndex(of: UInt8(ascii: "/")) else {
            self.init(region: "", zone: text)
            return
        }
        guard slash != text.startIndex else { return nil }
        self.init(region: String(text[..<slash]), zone: String(text[text.utf8.index(after: slash)...]))
    }

    package var description: String { region.isEmpty ? zone : region + "/" + zone }

    /// Gives a bare zone the region of another locality.
    package func withDefault(region other: @autoclosure () -> String?) -> Locality {
        var locality: Locality = self
        if region.isEmpty { locality.region = other() ?? "" }
        return locality
    }

    private static func isName(_ text: String) -> Bool {
        text.utf8.count <= 63
            && text.utf8.allSatisfy { byte in
                switch Unicode.Scalar(byte) {
                case "a"..."z", "A"..."Z", "0"..."9", "-", "_", ".": true
                default: false
                }
            }
    }
}
