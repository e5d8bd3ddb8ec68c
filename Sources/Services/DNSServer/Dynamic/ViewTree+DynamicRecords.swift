import DNSWire
import RegistryStore

/// Applies changes of dynamic records. A change visits the name's own records and its ancestors, and invalidates only
/// the responses that are cached at that name.
extension ViewTree {
    /// Returns whether the change is visible in the DNS.
    mutating func apply(_ change: DynamicChange) -> Bool {
        guard let name = (change.current ?? change.previous)?.owner.wire else { return false }
        if let previous = change.previous, let position = dynamic.names[name]?.records.firstIndex(of: previous) {
            dynamic.names[name]?.records.remove(at: position)
            dynamic.recordCount -= 1
            if change.current == nil { dynamic.emptied.append(name) }
        }
        if let current = change.current {
            addDynamicName(name)
            dynamic.names[name]?.records.append(current)
            dynamic.recordCount += 1
        }
        // Clients repeat their updates, which changes only the time.
        if let previous = change.previous, let current = change.current, current.type != .cname,
            previous.ttl == current.ttl, previous.rdata == current.rdata
        {
            return false
        }
        dynamic.lastChange = upcomingChange
        invalidate(name: name)
        return true
    }

    /// Adds a name and its missing ancestors, from the top down.
    private mutating func addDynamicName(_ name: [UInt8]) {
        guard dynamic.names[name] == nil else { return }
        if let parent = TreeName.parent(of: name), parent != TreeName.root {
            addDynamicName(parent)
            dynamic.names[parent]?.children += 1
        }
        dynamic.names[name] = DynamicNames.Name()
        invalidate(ChangeScope(name: name))
        if name.starts(with: TreeName.wildcardLabel) { dynamic.wildcardCount += 1 }
        if table.find(name) == nil { addPlaceholder(name) }
    }

    /// Removes the names that have become empty, at the end of a batch. Readers don't take the lock, so they could
    /// otherwise get NXDOMAIN for a name whose records are being replaced.
    mutating func removeEmptiedDynamicNames() {
        while var name = dynamic.emptied.popLast() {
            while let found = dynamic.names[name], found.records.isEmpty, found.children == 0 {
                removePlaceholder(name)
                dynamic.names[name] = nil
                invalidate(ChangeScope(name: name))
                if name.starts(with: TreeName.wildcardLabel) { dynamic.wildcardCount -= 1 }
                guard let parent = TreeName.parent(of: name) else { break }
                dynamic.names[parent]?.children -= 1
                name = parent
            }
        }
    }

    // MARK: Placeholders

    /// Gives a name a placeholder if it is a dynamic name. Call this before its last other node leaves the table, so
    /// that readers always find one.
    mutating func addPlaceholder(_ name: [UInt8]) {
        guard !dynamic.isEmpty, let found = dynamic.names[name], found.placeholder == nil else { return }
        let member = NameFamily.Member(name: names.make(name), flags: NameNode.Flag.placeholder)
        let node = NameFamily.make([member], number: Self.root, retired.pages)
        table.insert(node, node.hash, &retired, epochs)
        dynamic.names[name]?.placeholder = dynamic.placeholders.count
        dynamic.placeholders.append(node)
    }

    /// Removes the placeholder of a name, if it has one. Call this after another node has entered the table.
    mutating func removePlaceholder(_ name: @autoclosure () -> [UInt8]) {
        guard !dynamic.placeholders.isEmpty, case let name = name(), let position = dynamic.names[name]?.placeholder
        else { return }
        dynamic.placeholders.swapAt(position, dynamic.placeholders.count - 1)
        dynamic.names[dynamic.placeholders[position].name]?.placeholder = position
        dynamic.names[name]?.placeholder = nil
        let node = dynamic.placeholders.removeLast()
        node.dropAnswers(&retired, epochs)
        table.remove(node)
        NameFamily(node).retire(&retired, epochs)
    }

    /// Whether the dynamic records at a name may have changed since the view had change count `count`.
    ///
    /// - Parameter read: The records that a response was composed from.
    func mayHaveChangedRecords(at name: [UInt8], read: DynamicRRsets?, since count: UInt64) -> Bool {
        dynamic.lastChange > count && (read?.isEmpty == false || dynamic[name]?.isEmpty == false)
    }

}
