package import RegistryStore

/// Fast node lookups in the default namespace, for the DNS server.
package struct ConsulNodes: Sendable {
    let registry: Registry
    let agent: ConsulAgent

    package init(registry: Registry, agent: ConsulAgent) {
        self.registry = registry
        self.agent = agent
    }

    /// Looks up a registered node, or this node, by case-insensitive name. Returns its address and its metadata as
    /// `name=value` strings (RFC 1464), or the bare value if the name starts with `rfc1035-`.
    package func node(named name: String) -> (host: ServiceHost, texts: [String])? {
        let key = NodeRecord.key(of: name)
        if let entry = registry.entry(namespace: Namespace.default.with(.consul), key: key),
            let record = NodeRecord(entry)
        {
            let texts = record.meta.map { $0.name.hasPrefix("rfc1035-") ? $0.text : "\($0.name)=\($0.text)" }
            return (ServiceHost(text: record.address), texts)
        }
        return name.lowercased() == agent.node.lowercased() ? (ServiceHost(text: agent.address), []) : nil
    }

    /// Returns the node of an instance that has no address of its own; nil for all other instances.
    package func addresslessNode(of entry: Entry) -> String? {
        ServiceRecord.hasNoAddress(entry) ? ServiceRecord.node(of: entry) : nil
    }
}
