extension StoreCore {
    /// Returns a description of the first violated invariant, or nil if there is none. O(n log n). For tests and the
    /// simulator.
    func checkInvariants() -> String? {
        var sums = (entries: 0, bytes: 0, instances: 0, services: 0, owned: 0)
        var unusedBases: Set<Dot> = Set(bases.dots.keys)
        for (name, index) in namespaces {
            if index.isEmpty || index.namespace != name { return "namespace \(name) is empty or misplaced" }
            if let problem = check(index) { return "namespace \(name): \(problem)" }
            sums.entries += index.byKey.count
            sums.instances += index.byID.count
            sums.services += index.serviceCount
            var problem: String?
            index.byKey.forEach { entry in
                sums.bytes += entry.cost
                unusedBases.remove(entry.version.dot)
                if entry.lease != nil { sums.owned += 1 }
                problem = checkLease(of: entry)
                return problem == nil
            }
            if let problem { return "namespace \(name): \(problem)" }
        }
        if !unusedBases.isEmpty { return "the base of an amendment has outlived its entry" }
        if tenants.values.reduce(0, +) != namespaces.count { return "the number of tenants is wrong" }
        if let problem = checkCatalogs() { return "catalogs: \(problem)" }
        if let problem = checkReplica() { return "replication: \(problem)" }
        if sums.entries != entryCount || sums.bytes != totalCost { return "the sums of the entries are wrong" }
        if namespaces.values.reduce(0, { $0 + $1.entryBytes }) != totalCost { return "namespace sizes are wrong" }
        if sums.instances != instanceCount || sums.services != serviceCount { return "the sums of services are wrong" }
        if let problem = leases.checkInvariants() { return problem }
        for id in leases.allIDs(sharedOnly: true) {
            if let slot = leases.slot(of: id), leases.isMirrored(slot), leases.attached(slot).isEmpty {
                return "lease \(id.rawValue) is mirrored and has no key"
            }
        }
        let owned = leases.allIDs(sharedOnly: false).reduce(0) { sum, id in
            sum + (leases.slot(of: id).map { leases.attached($0).entries.count } ?? 0)
        }
        return owned == sums.owned ? nil : "leases own \(owned) entries, \(sums.owned) entries have leases"
    }

    /// Checks that the catalog index contains exactly the entries that came from sources.
    private func checkCatalogs() -> String? {
        var witnessCount = 0
        for change in snapshot().changes {
            guard let entry = change.current, let origin = entry.sourceOrigin else { continue }
            witnessCount += origin.witnesses.count
            let probe = LeaseKeyOrder.sortBytes(of: entry).joined
            let isFound = origin.owners.allSatisfy { catalogs.entries(ownedBy: $0).find(probe) === entry }
            if !isFound { return "an entry is not found by its witnesses" }
        }
        return witnessCount == catalogs.witnessCount
            ? nil : "\(catalogs.witnessCount) places instead of \(witnessCount)"
    }

    /// Checks the dot index and its hashes against ones rebuilt from scratch.
    private func checkReplica() -> String? {
        if let problem = tombstones.checkInvariants() { return problem }
        guard let replica else { return nil }
        if let problem = replica.checkInvariants() { return "dots: \(problem)" }
        let rebuilt = ReplicaIndex(key: replica.key)
        for change in snapshot().changes { if let entry = change.current { rebuilt.insert(entry) } }
        guard rebuilt.hash == replica.hash, rebuilt.sums == replica.sums else { return "the hashes are wrong" }
        guard rebuilt.count == replica.count else { return "\(replica.count) dots instead of \(rebuilt.count)" }
        var problem: String?
        replica.forEach(from: .first) { entry in
            if self.entry(entry.namespace, key: entry.key) !== entry { problem = "a dot leads to an old entry" }
            return problem == nil
        }
        return problem
    }

    private func check(_ index: NamespaceIndex) -> String? {
        if let problem = index.byKey.checkInvariants() { return "keys: \(problem)" }
        if let problem = index.byID.checkInvariants() { return "ids: \(problem)" }
        if let problem = index.byService.checkInvariants() { return "services: \(problem)" }
        if let problem = index.byHost.checkInvariants() { return "hosts: \(problem)" }
        if index.byHost.count != index.byID.count { return "ids and hosts do not agree" }
        var visible = 0
        var problem: String?
        index.byKey.forEach { entry in
            if !hasExpectedIdentity(entry, in: index) {
                problem = "\(entry.indexedID ?? "nothing") is not the expected identity for its key"
                return false
            }
            guard let id = entry.indexedID else { return true }
            visible += 1
            if entry.overlaidDrain != (entry.isRawInstance ? drains.drain(for: entry) : nil) {
                problem = "the drain overlay of \(id) is outdated"
            }
            if index.byHost.find(HostOrder.sortBytes(of: entry).joined) !== entry { problem = "\(id) has no host" }
            if index.find(id: id) !== entry { problem = "id \(id) does not lead to its entry" }
            return problem == nil
        }
        if let problem { return problem }
        if visible != index.byID.count || visible != index.byService.count { return "ids and services do not agree" }
        let services = index.byService.serviceNames()
        let capitals = services.count { !ByteOrder.same($0, $0.lowercased()) }
        if index.spellings.count != capitals { return "the names of services with capitals are wrong" }
        return index.serviceCount == services.count ? nil : "the number of services is wrong"
    }

    /// Returns whether an entry has its best available ID, and the service and tags that its key or value specifies.
    private func hasExpectedIdentity(_ entry: Entry, in index: NamespaceIndex) -> Bool {
        let identity = identity(
            of: entry.content, key: entry.key, version: entry.version, modRevision: entry.modRevision, over: nil,
            in: index)
        guard ByteOrder.same(identity?.id ?? entry.instance?.id ?? "", entry.indexedID ?? ""),
            ByteOrder.same(identity?.service ?? entry.instance?.service ?? "", entry.indexedService ?? ""),
            (identity?.tags ?? []).hasSameBytes(as: entry.derivedIdentity?.tags ?? [])
        else { return false }
        return entry.missedIDs.allSatisfy { id, _ in index.firstWaiting(for: id) != nil }
    }

    private func checkLease(of entry: Entry) -> String? {
        guard let lease = entry.lease else {
            return entry.deadlineSlot == LeaseDeadlines.none ? nil : "a slot without a lease"
        }
        guard leases.slot(of: lease) == entry.deadlineSlot else { return "a lease that is not in its slot" }
        let owned = leases.attached(entry.deadlineSlot).entries.contains { $0 === entry }
        return owned ? nil : "a lease that does not know its entry"
    }
}
