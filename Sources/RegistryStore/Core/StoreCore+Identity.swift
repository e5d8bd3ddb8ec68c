/// Assigns the instance ID under which the HTTP APIs list an entry.
///
/// The ID depends only on the current entries, not on their arrival order, so it is the same on all nodes and after a
/// restart.
///
/// An ID given in a value is a *claim*. If several entries claim an ID, the most recently written one gets it: the
/// greatest version, or in a mirror the greatest mod revision. An entry without a claim, or one that lost its claim,
/// gets an ID derived from its key: `KeyID.short` unless another entry claims that, otherwise `KeyID.long`, which
/// cannot be claimed. Collisions between short IDs are resolved like competing claims. A freed ID goes to the next
/// entry in the same order.
extension StoreCore {
    /// The identity resolved for an entry that is about to be written.
    struct ResolvedIdentity {
        /// The derived identity. Nil if the entry uses the identity in its value, or is not an instance.
        var identity: InstanceIdentity?
        /// Whether the ID is known not to be in use by another entry.
        var isFree = false
    }

    /// Returns the derived identity for an entry, or nil if it uses the identity in its value or is not an instance.
    ///
    /// - Parameter previous: The key's previous entry. Its identity is reused if it depends only on the key.
    func identity(
        of content: Content, key: [UInt8], version: Version, modRevision: Int64, over previous: Entry?,
        in index: NamespaceIndex
    ) -> InstanceIdentity? {
        resolveIdentity(of: content, key: key, version: version, modRevision: modRevision, over: previous, in: index)
            .identity
    }

    /// Like `identity`, but also reports whether the ID is known to be free.
    ///
    /// - Parameter neighbor: An entry with a nearby key.
    func resolveIdentity(
        of content: Content, key: [UInt8], version: Version, modRevision: Int64, over previous: Entry?,
        beside neighbor: Entry? = nil, in index: NamespaceIndex
    ) -> ResolvedIdentity {
        guard case .service(let registration) = content else { return ResolvedIdentity() }
        if let previous, let retained = Self.unchangedIdentity(of: registration, over: previous) { return retained }
        let claim = registration.claimedID
        // Fast path: most IDs are uncontested.
        if let claim, index.find(id: claim).map({ $0.key == key }) ?? true { return ResolvedIdentity(isFree: true) }
        func mayTake(_ id: String, isClaim: Bool) -> Bool {
            index.mayTake(
                id, isClaim: isClaim, index.claimOrder(key: key, version: version, modRevision: modRevision), key: key)
        }
        if let claim, mayTake(claim, isClaim: true) { return ResolvedIdentity() }
        var id = KeyID.short(key)
        let isFree = index.find(id: id) == nil
        if !isFree, !mayTake(id, isClaim: false) { id = KeyID.long(key) }
        guard let instance = registration.instance else {
            let names = names(ofKey: key, beside: neighbor, in: index)
            return ResolvedIdentity(
                identity: names.map { InstanceIdentity(service: $0.service, id: id, tags: $0.tags) }, isFree: isFree)
        }
        return ResolvedIdentity(
            identity: InstanceIdentity(service: instance.service, id: id, tags: instance.tags), isFree: isFree)
    }

    /// Returns the previous entry's identity if it already has its preferred ID, and otherwise nil.
    private static func unchangedIdentity(of registration: Registration, over previous: Entry) -> ResolvedIdentity? {
        guard let instance = registration.instance else {
            return previous.identityOfKeyAlone.map { ResolvedIdentity(identity: $0, isFree: true) }
        }
        guard previous.derivedIdentity == nil, let id = previous.claimedID, ByteOrder.same(id, instance.id) else {
            return nil
        }
        return ResolvedIdentity(isFree: true)
    }

    /// Returns the service and tags derived from a key. They usually equal the neighbour's, in which case the strings
    /// are shared.
    private func names(
        ofKey key: [UInt8], beside neighbor: Entry?, in index: NamespaceIndex
    ) -> (service: String, tags: [String])? {
        if layout.owners.isOneDomain, let neighbor, let identity = neighbor.identityOfKeyAlone,
            Self.differOnlyInLastPart(key, neighbor.key, service: identity.service, tags: identity.tags)
        {
            return (identity.service, identity.tags)
        }
        return layout.identity(ofKey: key, in: index.namespace).map { ($0.service, $0.tags) }
    }

    /// Returns whether `key` yields the same service and tags as `other`: the paths differ only in their last segment,
    /// and that segment is not the service.
    private static func differOnlyInLastPart(
        _ key: [UInt8], _ other: [UInt8], service: String, tags: [String]
    ) -> Bool {
        let slash = UInt8(ascii: "/")
        guard let start = key.lastIndex(of: slash).map({ $0 + 1 }), start < key.count, start < other.count,
            ByteOrder.compare(key.span.extracting(first: start), other.span.extracting(first: start)) == 0
        else { return false }
        let (last, otherLast) = (key[start...], other[start...])
        guard !last.contains(0), !otherLast.contains(slash) else { return false }
        // In a single-segment path, the segment is both service and ID. An escaped or non-ASCII segment cannot be
        // compared with the service directly, so assume that it may match.
        return !tags.isEmpty
            || otherLast.allSatisfy { $0 < 0x80 && $0 != UInt8(ascii: "%") } && !otherLast.elementsEqual(service.utf8)
    }

    /// Replaces `previous` with `current` within a batch; either may be nil. If another entry holds the ID of
    /// `current`, that entry is given a different ID first.
    ///
    /// - Parameters:
    ///   - neighbor: Passed on to `NamespaceIndex.replace`.
    ///   - isFree: Whether the ID of `current` is known not to be in use by another entry.
    mutating func replace(
        _ previous: Entry?, by current: Entry?, beside neighbor: Entry? = nil, isFree: Bool = false,
        in index: NamespaceIndex, _ batch: inout Batch
    ) {
        if !isFree, let current, let id = current.indexedID, let holder = index.find(id: id), holder.key != current.key
        {
            // The recursion is bounded: a displaced entry always moves to the next kind of ID (claim, short, long).
            reassignID(holder, without: id, in: index, &batch)
        }
        swap(previous, for: current, beside: neighbor, in: index)
        if let previous { recordFollowUps(by: previous, for: current, in: index, &batch) }
    }

    /// Gives each ID that the batch freed to the next entry waiting for it.
    mutating func assignFreedIDs(_ batch: inout Batch) {
        while let (namespace, id) = batch.freedIDs.popLast() {
            guard let index = namespaces[namespace], let next = index.firstWaiting(for: id) else { continue }
            let order = index.claimOrder(key: next.key, version: next.version, modRevision: next.modRevision)
            if index.mayTake(id, isClaim: next.claims(id), order, key: next.key) {
                reassignID(next, without: nil, in: index, &batch)
            }
        }
    }

    /// Reassigns an entry's ID. Everything else is unchanged, including its version.
    ///
    /// - Parameter lost: The entry's current ID, if another entry is taking it.
    private mutating func reassignID(
        _ entry: Entry, without lost: String?, in index: NamespaceIndex, _ batch: inout Batch
    ) {
        let identity: InstanceIdentity?
        if let lost {
            identity = self.identity(of: entry, after: lost, in: index)
        } else {
            identity = self.identity(
                of: entry.content, key: entry.key, version: entry.version, modRevision: entry.modRevision, over: nil,
                in: index)
        }
        let current = entry.withDerivedIdentity(identity)
        replace(entry, by: current, in: index, &batch)
        batch.changes.append(
            Change(
                kind: .write, previous: entry, current: current, contentChanged: true, version: entry.version,
                isRenewal: true))
    }

    /// Returns the fallback identity for an entry that loses an ID.
    private func identity(of entry: Entry, after lost: String, in index: NamespaceIndex) -> InstanceIdentity? {
        guard let identity = entry.identity else { return nil }
        var id = KeyID.long(entry.key)
        if entry.claims(lost) {
            let short = KeyID.short(entry.key)
            let order = index.claimOrder(key: entry.key, version: entry.version, modRevision: entry.modRevision)
            // If the lost claim was the entry's own short ID, it cannot fall back to that ID.
            if !ByteOrder.same(short, lost), index.mayTake(short, isClaim: false, order, key: entry.key) { id = short }
        }
        return InstanceIdentity(service: identity.service, id: id, tags: identity.tags)
    }
}

/// Instance IDs derived from keys.
enum KeyID {
    private static let shortDigits = 16
    private static let longPrefix = "key:"
    private static let longDigits = 64

    /// Returns the first 16 hex digits of the key's SHA-256.
    static func short(_ key: [UInt8]) -> String { SHA256.hex(key, digits: shortDigits) }

    /// Returns the key's full SHA-256, with a prefix that makes it impossible to register.
    static func long(_ key: [UInt8]) -> String { longPrefix + SHA256.hex(key, digits: longDigits) }

    static func isShort(_ id: String) -> Bool { id.utf8.count == shortDigits }

    /// Returns whether an ID has the long format. Such an ID cannot be claimed.
    static func isLong(_ id: String) -> Bool {
        id.utf8.count == longPrefix.utf8.count + longDigits && id.utf8.starts(with: longPrefix.utf8)
    }
}

extension Registration {
    /// The instance ID that the registration claims, if any.
    var claimedID: String? {
        guard let id = instance?.id, !id.isEmpty, !KeyID.isLong(id) else { return nil }
        return id
    }
}

extension Entry {
    /// The instance ID that the entry's value claims, if any.
    var claimedID: String? {
        guard let id = instance?.id, !id.isEmpty, !KeyID.isLong(id) else { return nil }
        return id
    }

    /// Returns whether the entry's value claims `id`.
    func claims(_ id: String) -> Bool { claimedID.map { ByteOrder.same($0, id) } ?? false }

    /// The IDs that the entry would prefer but that other entries hold.
    var missedIDs: [(id: String, isClaim: Bool)] {
        guard let derivedID = derivedIdentity?.id else { return [] }
        var missed: [(id: String, isClaim: Bool)] = []
        if let claim = claimedID { missed.append((claim, true)) }
        if KeyID.isLong(derivedID) { missed.append((KeyID.short(key), false)) }
        return missed
    }

    /// The identity, if it is derived solely from the key and uses the preferred short ID.
    fileprivate var identityOfKeyAlone: InstanceIdentity? {
        guard isService, instance == nil, let derivedIdentity, KeyID.isShort(derivedIdentity.id) else { return nil }
        return derivedIdentity
    }
}
