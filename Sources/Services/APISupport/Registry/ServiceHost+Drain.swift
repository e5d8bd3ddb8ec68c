package import HTTPServer
package import RegistryStore

extension ServiceHost {
    /// Parses the host of a drain. It rejects `HOST:PORT` and mistyped addresses, whose drain would match nothing.
    ///
    /// - Parameter field: Names the text in an error.
    package init(drained text: String, field: String) throws(APIError) {
        let isBracketed: Bool = text.hasPrefix("[") && text.hasSuffix("]")
        self.init(text: isBracketed ? String(text.dropFirst().dropLast()) : text)
        switch self {
        case .ipv4, .ipv6: return
        case .name(let name) where !isBracketed && Self.isHostName(name): return
        case .name, .none:
            throw APIError(
                .badRequest, "Host is invalid",
                detail: "\(field): \"\(text.prefix(64))\", expected an IP address or a host name, without a port")
        }
    }

    private static func isHostName(_ name: String) -> Bool {
        name.utf8.count <= 253 && name.allSatisfy { $0.isLetter || $0.isNumber || "-_.".contains($0) }
            && name.split(separator: ".").last?.allSatisfy(\.isNumber) == false
    }
}
