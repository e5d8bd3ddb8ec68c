import RegistryClient
import RegistryStore

extension ServiceInstance {
    /// Returns whether a `SERVICE[/ID]` argument names the instance or its service.
    func isSelected(by text: String) -> Bool { text == service || text == "\(service)/\(id)" }

    /// Returns whether a drain of `host` applies to the instance.
    func isOn(host: String) -> Bool {
        if let drained = health?.drain?.host, Self.isSameHost(drained, host) { return true }
        guard case .parsed(let own, _) = EndpointAddress(endpoint) else { return false }
        return Self.isSameHost(own.text, host)
    }

    /// Compares two IP addresses or host names as the server does for drains, ignoring differences in notation.
    private static func isSameHost(_ first: String, _ second: String) -> Bool {
        func key(_ text: String) -> [UInt8] {
            let address = text.hasPrefix("[") && text.hasSuffix("]") ? String(text.dropFirst().dropLast()) : text
            return DrainRecord.Target.host(ServiceHost(text: address)).key
        }
        return key(first) == key(second)
    }
}
