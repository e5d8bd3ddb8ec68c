import RegistryStore

extension Keyspace {
    /// The page size for non-recursive listings, which skip over subtrees between pages.
    private static let pageEntries = 256

    /// Values from this total size on make a listing too slow for an event loop.
    private static let largeListingBytes = 1 << 20

    /// Whether the keys below a path are so many or so large that listing them takes long.
    func hasManyKeys(below path: [UInt8]) -> Bool {
        let bounds = Self.bounds(below: path)
        let found = registry.range(
            namespace: namespace, lower: bounds.lower, upper: bounds.upper, limit: LargeResponseBuilder.keys)
        return found.totalCount > LargeResponseBuilder.keys
            || found.entries.reduce(0) { $0 + ($1.storedValue?.count ?? 0) } > Self.largeListingBytes
    }

    /// Returns false if a listing is certain to exceed the response limit. It walks the keys without collecting nodes
    /// and stops at the limit.
    func mayFitResponse(_ path: [UInt8], recursive: Bool) -> Bool {
        // The nodes of a small store are cheap to collect, and the JSON writer enforces the limit in any case.
        guard registry.counts().entryBytes > shared.responseBytes / 8 else { return true }
        let meter = ListingMeter(limit: shared.responseBytes)
        _ = list(Children(directory: path, meter: meter), recursive: recursive)
        return !meter.isOverLimit
    }

    /// Returns the children of a directory, sorted by key. Hidden keys and keys that are not clean paths are omitted.
    ///
    /// - Parameter recursive: Whether to include descendants. If false, only the children are visited.
    func list(_ path: [UInt8], recursive: Bool) -> [KeyspaceNode] {
        list(Children(directory: path, meter: nil), recursive: recursive)
    }

    private func list(_ empty: Children, recursive: Bool) -> [KeyspaceNode] {
        let path = empty.directory
        let treeNode = withDirectoryTree { $0.directory(at: path[...]) }
        let bounds = Self.bounds(below: path)
        var children = empty
        if recursive {
            let found = registry.range(namespace: namespace, lower: bounds.lower, upper: bounds.upper)
            collect(found.entries[...], into: &children, treeNode: treeNode)
        } else {
            var lower = bounds.lower
            repeat {
                let page = registry.range(
                    namespace: namespace, lower: lower, upper: bounds.upper, limit: Self.pageEntries)
                lower = collectPage(page.entries, into: &children, treeNode: treeNode)
            } while !lower.isEmpty && !children.isOverLimit
        }
        addEmptyDirectories(of: treeNode, into: &children, recursive: recursive)
        return children.sorted()
    }

    /// Adds a directory's children, with their descendants, from the subtree's entries in key order.
    private func collect(_ entries: ArraySlice<Entry>, into children: inout Children, treeNode: DirectoryTreeNode?) {
        var position = entries.startIndex
        while position < entries.endIndex, !children.isOverLimit {
            let key = entries[position].key
            let start = children.prefixBytes
            guard let slash = key[min(start, key.count)...].firstIndex(of: UInt8(ascii: "/")) else {
                children.add(file: key) { node(entries[position]) }
                position += 1
                continue
            }
            let group = key[...slash]
            let end = entries[position...].firstIndex { !$0.key.starts(with: group) } ?? entries.endIndex
            let name = Array(key[start..<slash])
            let childNode = treeNode?.children[name]
            let created = childNode?.createdIndex ?? index(of: entries[position].createRevision)
            if children.accepts(name[...]) {
                var below = Children(directory: Array(key[..<slash]), meter: children.meter)
                collect(entries[position..<end], into: &below, treeNode: childNode)
                addEmptyDirectories(of: childNode, into: &below, recursive: true)
                children.add(directory: name, nodes: below.sorted(), created, expiry(of: childNode))
            }
            position = end
        }
    }

    /// Adds a directory's children from one page of entries.
    ///
    /// - Returns: The first key of the next page, or an empty key after the last page.
    private func collectPage(
        _ entries: [Entry], into children: inout Children, treeNode: DirectoryTreeNode?
    ) -> [UInt8] {
        var skipped: [UInt8] = []
        for entry in entries where skipped.isEmpty || !entry.key.starts(with: skipped) {
            let start = children.prefixBytes
            guard let slash = entry.key[min(start, entry.key.count)...].firstIndex(of: UInt8(ascii: "/")) else {
                children.add(file: entry.key) { node(entry) }
                skipped = []
                continue
            }
            skipped = Array(entry.key[...slash])
            let name = Array(entry.key[start..<slash])
            let childNode = treeNode?.children[name]
            children.add(
                directory: name, nodes: nil, childNode?.createdIndex ?? index(of: entry.createRevision),
                expiry(of: childNode))
        }
        guard entries.count == Self.pageEntries, let last = entries.last else { return [] }
        // Continue after the last key, or after the skipped directory: `0` is the byte that follows `/`.
        return skipped.isEmpty ? last.key + [0] : skipped.dropLast() + [UInt8(ascii: "0")]
    }

    /// Adds the recorded empty directories, unless another API has put a key at the same path.
    private func addEmptyDirectories(of treeNode: DirectoryTreeNode?, into children: inout Children, recursive: Bool) {
        for (name, directory) in treeNode?.children ?? [:] where !children.contains(name) {
            let path = children.directory + [UInt8(ascii: "/")] + name
            guard registry.entry(namespace: namespace, key: path) == nil else { continue }
            var below = Children(directory: path, meter: children.meter)
            if recursive { addEmptyDirectories(of: directory, into: &below, recursive: true) }
            children.add(
                directory: name, nodes: recursive ? below.sorted() : nil, directory.createdIndex, expiry(of: directory))
        }
    }
}

/// Adds up a lower bound for the JSON size of a listing.
private final class ListingMeter {
    /// The JSON of the smallest node, without its key and value.
    private static let nodeBytes = #"{"key":"","value":"","modifiedIndex":1,"createdIndex":1}"#.utf8.count
    private var remaining: Int

    init(limit: Int) { remaining = limit }

    var isOverLimit: Bool { remaining < 0 }

    func add(_ node: KeyspaceNode) {
        remaining -= Self.nodeBytes + node.key.count
        if case .file(let value) = node.kind { remaining -= value.count }
    }
}

/// Collects the children of one directory.
private struct Children {
    /// The directory's path.
    let directory: [UInt8]
    private var nodes: [KeyspaceNode] = []
    private var directories: Set<[UInt8]> = []

    /// If set, nodes are measured instead of collected.
    let meter: ListingMeter?

    init(directory: [UInt8], meter: ListingMeter?) {
        self.directory = directory
        self.meter = meter
    }

    var isOverLimit: Bool { meter?.isOverLimit ?? false }

    private mutating func append(_ node: KeyspaceNode) {
        if let meter { meter.add(node) } else { nodes.append(node) }
    }

    /// The length of the key prefix before a child's name.
    var prefixBytes: Int { directory.count + 1 }

    /// Whether a child with this name appears in listings.
    func accepts(_ name: ArraySlice<UInt8>) -> Bool {
        !name.isEmpty && !name.elementsEqual(".".utf8) && !name.elementsEqual("..".utf8) && !KeyspaceNode.isHidden(name)
    }

    func contains(_ name: [UInt8]) -> Bool { directories.contains(name) }

    mutating func add(file key: [UInt8], node: () -> KeyspaceNode) {
        if accepts(key[min(prefixBytes, key.count)...]) { append(node()) }
    }

    mutating func add(
        directory name: [UInt8], nodes children: [KeyspaceNode]?, _ createdIndex: Int64, _ expiry: KeyspaceExpiry?
    ) {
        guard accepts(name[...]), directories.insert(name).inserted else { return }
        append(
            KeyspaceNode(
                key: directory + [UInt8(ascii: "/")] + name, kind: .directory(nodes: children), expiry: expiry,
                modifiedIndex: createdIndex, createdIndex: createdIndex))
    }

    /// Returns the children sorted by key. If a file and a directory have the same name, the file is omitted.
    consuming func sorted() -> [KeyspaceNode] {
        var result = nodes
        if !directories.isEmpty {
            result.removeAll { node in
                guard case .file = node.kind else { return false }
                return directories.contains(Array(node.key[prefixBytes...]))
            }
        }
        result.sort { $0.key.lexicographicallyPrecedes($1.key) }
        return result
    }
}
