import RegistryStore

/// Values by lowercased service name, which can also be found by the DNS labels of those names.
struct ServiceTable<Value: Sendable>: Sendable {
    private(set) var values: [String: Value] = [:]
    /// The services that each label is derived from. Most have no label other than their name.
    private var derived: [String: Set<String>] = [:]

    /// Returns the service that a query label means. The best `NameOwner.Match` wins.
    func service(withLabel label: String) -> String? {
        guard values[label] == nil else { return label }
        return derived[label]?.min {
            (NameOwner.Match(of: $0, to: label.utf8), $0) < (NameOwner.Match(of: $1, to: label.utf8), $1)
        }
    }

    /// Changes a value in place. Nil stands for none.
    mutating func update(_ service: String, _ change: (inout Value?) -> Void) {
        let existed: Bool = values[service] != nil
        change(&values[service])
        guard existed != (values[service] != nil) else { return }
        for label in TreeLabel.queryLabels(of: service) where label != service {
            derived[label, default: []].formSymmetricDifference([service])
            if derived[label]?.isEmpty == true { derived[label] = nil }
        }
    }
}

extension TreeLabel {
    /// Returns a label in host name form that no other text has.
    static func uniqueHost(_ text: String) -> String {
        let label: [UInt8] = host(make(text)[...])
        guard !label.elementsEqual(text.utf8) || WildcardPattern.isWildcard(label) else { return text }
        // 46 bytes leave room for the hyphen and 16 hex digits.
        return String(decoding: label.prefix(46), as: UTF8.self) + "-" + SHA256.hex(Array(text.utf8), digits: 16)
    }

    /// Returns the labels by which a query can name a service.
    static func queryLabels(of service: String) -> Set<String> {
        let label: ArraySlice<UInt8> = make(service)[...]
        let forms: [String] = [plain(label), host(label)].map { String(decoding: $0, as: UTF8.self) }
        return Set(forms + [service, uniqueHost(service)])
    }
}
