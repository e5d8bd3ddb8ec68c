import Basics
package import RegistryStore

/// The rules for a user with key prefixes. It may use exactly those keys, and a value can name only what they can.
extension ScopedAccess {
    func checkUserKeys(_ range: KeyRange) throws(RegistryError) {
        guard range.isEmpty ? scope.includes(key: range.lower) : scope.includes(keys: range) else {
            throw .outsidePrefixes
        }
    }

    /// Throws if a SkyDNS value would register an instance beyond the user's keys.
    package func checkUserValue(_ value: [UInt8]?, of key: [UInt8]) throws(RegistryError) {
        guard let value, registry.layout.isServiceKey(key, in: namespace), !scope.includes(keys: serviceKeys),
            let instance = (try? SkyDNSMessage.decode(value))?.instance
        else { return }
        guard keys(naming: instance, at: key).contains(where: scope.includes(key:)) else {
            throw .denied(reason: "the user's prefixes do not cover the service \(PlainText.quoted(instance.service))")
        }
        if let holder = registry.entry(namespace: namespace, id: instance.id), !scope.includes(key: holder.key) {
            throw .denied(reason: "the ID \(PlainText.quoted(instance.id)) belongs to a key beyond the user's prefixes")
        }
        // These fields hold VIP addresses and checks. A value that another API wrote can be written back.
        let previous: InstanceAttributes? = registry.entry(namespace: namespace, key: key)?.instance
        guard [nil, previous?.storedExtra].contains(instance.storedExtra),
            [SkyDNSMessage.etcdOrigin, previous?.origin].contains(instance.origin)
        else { throw .denied(reason: "a user with prefixes cannot set the fields extra or origin") }
    }

    /// Returns the keys that give an instance its service and ID without any field in the value.
    private func keys(naming instance: InstanceAttributes, at key: [UInt8]) -> [[UInt8]] {
        let id: String = instance.id.isEmpty ? registry.names(ofKey: key, in: namespace)?.id ?? "" : instance.id
        var keys: [[UInt8]] = [registry.layout.primaryKey(service: instance.service, id: id)]
        for end in key.indices where key[end] == Self.slash {
            // Only directly below a domain is a key's name also its service.
            let directory = Array(key[...end])
            guard ["x1", "x2"].allSatisfy({ registry.names(ofKey: directory + $0.utf8, in: namespace)?.service == $0 })
            else { continue }
            keys.append(directory + KeyLayout.dnsLabel(instance.service) + [Self.slash] + KeyLayout.encode(id.utf8))
        }
        return keys
    }
}

extension RegistryError {
    /// The denial of a key beyond a user's prefixes. Clients expect etcd's own message for it.
    package static let outsidePrefixes: RegistryError = .denied(reason: "the user's prefixes do not cover this key")
}
