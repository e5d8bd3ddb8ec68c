import Basics
package import RegistryStore
import Synchronization

/// The rules for keys. Below the SkyDNS prefix, every key can affect DNS responses, so only a token's services count
/// there. Its key prefixes cover all other keys, which are called plain.
extension ScopedAccess {
    /// The keys below the SkyDNS prefix.
    package var serviceKeys: KeyRange { KeyRange(prefix: registry.layout.prefixBytes) }

    /// Throws unless the range may be read. Its values must then pass through `visible(_:of:)`.
    package func checkRead(_ range: KeyRange) throws(RegistryError) {
        if scope.isUser { return try checkUserKeys(range) }
        for plain in range.without(serviceKeys) where !scope.includes(keys: plain) { throw .denied(key: plain.lower) }
    }

    /// Returns as much of a readable key's value as the token may see. Of other services' keys, that excludes the
    /// fields that can hold check credentials, and any value that is not a service.
    package func visible(_ value: [UInt8], of key: [UInt8]) -> [UInt8] {
        guard serviceKeys.contains(key) else { return value }
        let decoded: Registration? = try? SkyDNSMessage.decode(value)
        let service: String? = decoded?.instance?.service ?? names(ofKey: key)?.service
        if let service, scope.includes(service: service, origin: decoded?.instance?.origin) { return value }
        guard var registration = decoded else { return [] }
        guard let old = registration.instance else {
            return registration.host == .none && registration.text.isEmpty ? [] : value
        }
        guard old.storedExtra != nil else { return value }
        registration.instance = old.withHealth(nil).replacing(status: old.status, extra: .some(nil))
        return SkyDNSMessage.encode(registration)
    }

    /// Lets this request write the shortened form of a key that is too long for the store, if the scope includes that
    /// key. A long key prefix does not match the shortened form.
    package func allow(storedKey: [UInt8], standingFor key: [UInt8]) {
        guard scope.includes(key: key), !scope.includes(key: storedKey) else { return }
        storedKeys.allowed.withLock { _ = $0.insert(storedKey) }
    }

    /// Throws unless the key may be written or deleted.
    ///
    /// - Parameter value: The new value, if the write sets one.
    package func checkWrite(key: [UInt8], value: [UInt8]? = nil) throws(RegistryError) {
        if scope.isUser {
            try checkUserKeys(KeyRange(key: key, end: []))
            return try checkUserValue(value, of: key)
        }
        try checkIsWritable()
        guard serviceKeys.contains(key) else {
            guard scope.includes(key: key) || storedKeys.allowed.withLock({ $0.contains(key) }) else {
                throw .denied(key: key)
            }
            return
        }
        let previous: Entry? = registry.entry(namespace: namespace, key: key)
        if let previous, previous.isVisibleInstance {
            try check(instance: previous)
            if value == nil || value == registry.value(of: previous) { return }
        }
        guard let names = names(ofKey: key) else { throw .needsUnscopedToken("a SkyDNS key outside a service") }
        try check(service: names.service)
        if previous == nil, value != nil { try checkNewKey(labels: [names.id, names.service] + names.tags) }
        guard let registration = value.flatMap({ try? SkyDNSMessage.decode($0) }) else { return }
        // A key that is listed has this name already.
        if names.tags.isEmpty, previous?.isVisibleInstance != true {
            try checkNotTagName(id: names.id, service: names.service)
        }
        let isBelowDomain: Bool = self.names(ofKey: key + "/x1".utf8)?.tags.isEmpty == true
        let ownDirectories: Int = names.tags.prefix { scope.includes(service: $0) }.count
        try checkTargetStrip(of: registration, levels: isBelowDomain ? 0 : 1 + ownDirectories)
        if let instance = registration.instance,
            instance.storedExtra != nil || instance.origin != SkyDNSMessage.etcdOrigin
        {
            throw .needsUnscopedToken("a SkyDNS value with the fields extra or origin")
        }
        try check(registration, over: previous)
    }

    /// Throws if a new key is in a generated name, or below a directory with the name of another service. The key would
    /// be confined anyway, but its writer should learn that, and older nodes do not confine keys.
    ///
    /// - Parameter labels: The key's ID, service and directories, leaf first.
    private func checkNewKey(labels: [String]) throws(RegistryError) {
        try checkNoMarker(in: labels)
        if GeneratedName.matches(labels) {
            let path: String = labels.suffix(2).reversed().joined(separator: "/")
            throw .needsUnscopedToken("a key in the reserved directory \(PlainText.quoted(path))")
        }
        for directory in labels.dropFirst(2) {
            // Keys alone do not count, because `east/db` is listed as the service `east` although that is a directory.
            try checkNotShared(directory) { $0.instances?().contains(where: \.isRegistered) ?? true }
        }
        // A key that ends in `_tcp/_SERVICE` is an RFC 2782 name itself.
        if labels[0].hasPrefix("_") { try checkNotShared(labels[0]) }
    }

    /// Throws unless all present and future keys of the range may be deleted.
    package func checkWrite(_ range: KeyRange) throws(RegistryError) {
        if scope.isUser { return try checkUserKeys(range) }
        guard !range.isOneKey else { return try checkWrite(key: range.lower) }
        try checkIsWritable()
        guard range.common(with: serviceKeys) != nil else {
            guard scope.includes(keys: range) else { throw .denied(key: range.lower) }
            return
        }
        guard let prefix = range.prefix, prefix.last == Self.slash else { throw Self.beyondOneService }
        try checkOwns(directory: Array(prefix.dropLast()))
        for entry in registry.range(namespace: namespace, lower: range.lower, upper: range.upper).entries {
            try checkWrite(key: entry.key)
        }
        for marker in DirectoryMarker.all(in: registry, of: namespace.with(.directories), at: Array(prefix.dropLast()))
        {
            if let path = DirectoryMarker.path(of: marker.key) { try checkOwns(directory: path) }
        }
    }

    /// Throws unless the keys directly below a directory of the SkyDNS prefix belong to one of the token's services.
    package func checkOwns(directory path: [UInt8]) throws(RegistryError) {
        // The directory belongs to one service if the name of a key in it does not decide that key's service.
        guard serviceKeys.contains(path + [Self.slash]),
            names(ofKey: path + "/x1".utf8)?.service == names(ofKey: path + "/x2".utf8)?.service
        else { throw Self.beyondOneService }
        try checkWrite(key: path + "/x1".utf8)
    }

    private static let beyondOneService: RegistryError = .needsUnscopedToken(
        "deleting SkyDNS keys beyond one service's directory")

    /// Throws unless the token may write every entry of a lease, which renewing or revoking it affects.
    package func check(lease: LeaseID) throws(RegistryError) {
        try checkIsWritable()
        for entry in registry.keys(of: lease) where entry.namespace.hasSameTenant(as: namespace) {
            try check(key: entry.key, value: nil, in: entry.namespace)
        }
    }

    private func names(ofKey key: [UInt8]) -> (service: String, id: String, tags: [String])? {
        registry.names(ofKey: key, in: namespace)
    }
}

extension Entry {
    /// False for a plain SkyDNS key. The copy of a peer site shows one as an instance without an endpoint type.
    fileprivate var isRegistered: Bool { instance.map { !isDetached || !$0.endpointType.isEmpty } ?? false }
}
