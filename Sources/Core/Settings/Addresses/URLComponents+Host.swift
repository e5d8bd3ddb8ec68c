package import FoundationEssentials

extension URLComponents {
    /// The host, without brackets around an IPv6 address. Nil if it is missing or contains invalid characters.
    package var bareHost: String? {
        guard let host, !host.isEmpty, !host.utf8.contains(where: { $0 <= 0x20 || "\"<>\\^`{|}".utf8.contains($0) })
        else { return nil }
        return host.hasPrefix("[") && host.hasSuffix("]") ? String(host.dropFirst().dropLast()) : host
    }
}
