extension StoreCore {
    /// Restores the change feed from persisted history, by undoing changes backwards from the current entries.
    ///
    /// The history is truncated at the first change that does not match, as when an entry could not be restored because
    /// of a limit. Its pages are removed as they are read.
    mutating func restoreFeed(from history: inout DurableHistory) {
        // The keys whose entry differed from the current one at the revision reached.
        var states: [EntryKey: Entry?] = [:]
        var services: [String: InstanceAttributes] = [:]
        var undone: [(revision: Int64, change: Change)] = []
        // Nothing changed at the first revision of a range, so a watch that starts there misses nothing.
        let isEmpty = history.revisionRanges.contains { $0.first == history.compacted }
        var through = isEmpty ? history.compacted - 1 : history.compacted
        reading: while let page = history.pages.popLast() {
            for batch in page().reversed() {
                for persisted in batch.changes.reversed() {
                    let key = EntryKey(persisted.namespace, persisted.key)
                    let current: Entry? = entry(key.namespace, key: key.key)
                    let after: Entry? = states[key] ?? current
                    guard after.map({ EntryRevisions($0) }) == persisted.after else {
                        through = batch.revision
                        while undone.last?.revision == through { undone.removeLast() }
                        break reading
                    }
                    let previous: Entry? = persisted.before.map { entry(before: persisted, $0, after, &services) }
                    states[key] = previous === current ? nil : .some(previous)
                    undone.append((batch.revision, Self.change(persisted, previous, after, at: batch.revision)))
                }
            }
        }
        feed.restart(through: through)
        while let revision = undone.last?.revision {
            var changes: [Change] = []
            while undone.last?.revision == revision { changes.append(undone.removeLast().change) }
            feed.append(ChangeBatch(revision: revision, changes: changes))
        }
    }

    private static func change(
        _ persisted: DurableChange, _ previous: Entry?, _ after: Entry?, at revision: Int64
    ) -> Change {
        // Historical versions are never replicated. These placeholders only need to distinguish writes.
        Change(
            kind: persisted.kind, previous: previous, current: after, contentChanged: persisted.contentChanged,
            version: after?.version
                ?? Version(hlc: UInt64(max(revision, 0)), kind: persisted.kind, origin: 0, sequence: 0),
            isRenewal: persisted.isRenewal)
    }

    /// Reconstructs the entry that a persisted change replaced. An unchanged value is taken from `after`.
    ///
    /// - Parameter services: The last reconstructed instance of each service, whose attributes the next one shares.
    private func entry(
        before change: DurableChange, _ before: DurableChange.Before, _ after: Entry?,
        _ services: inout [String: InstanceAttributes]
    ) -> Entry {
        let revisions = before.revisions
        var content = after?.content ?? .opaque
        var storedValue = after?.storedValue
        var identity = after?.derivedIdentity
        var version = Version(hlc: UInt64(max(revisions.modified, 0)), kind: .write, origin: 0, sequence: 0)
        if let value = before.value {
            let draft: Draft = compactDraft(of: value, for: change, &services)
            (content, storedValue) = (draft.content, draft.storedValue)
            identity = namespaces[change.namespace].flatMap {
                self.identity(
                    of: content, key: change.key, version: version, modRevision: revisions.modified, over: nil, in: $0)
            }
        } else if let after, !change.contentChanged {
            version = after.version
        }
        let namespaceBox =
            after?.namespaceBox ?? namespaces[change.namespace]?.namespaceBox ?? NamespaceBox(change.namespace)
        return Entry(
            in: namespaceBox, key: after?.key ?? change.key, content: content, storedValue: storedValue,
            lease: before.lease, deadlineSlot: LeaseDeadlines.none, version: version, createRevision: revisions.created,
            modRevision: revisions.modified, putCount: revisions.puts, registeredAt: after?.registeredAt ?? 0,
            derivedIdentity: identity)
    }

    /// Interprets a persisted value. The history has every value in its encoded form, but an instance that encodes to
    /// the same bytes again does not need to retain them.
    private func compactDraft(
        of value: [UInt8], for change: DurableChange, _ services: inout [String: InstanceAttributes]
    ) -> Draft {
        var draft: Draft = draft(value, key: change.key, in: change.namespace)
        guard case .service(let decoded) = draft.content, let instance = decoded.instance else { return draft }
        if instance.origin != SkyDNSMessage.etcdOrigin, SkyDNSMessage.encode(decoded) == value {
            draft.storedValue = nil
        }
        draft.shareStrings(with: services[instance.service])
        if case .service(let shared) = draft.content { services[instance.service] = shared.instance }
        return draft
    }
}
