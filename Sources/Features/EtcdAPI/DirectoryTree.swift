import Basics
import RegistryStore

/// The v2 directory state that a flat store lacks: empty directories, each directory's `createdIndex`, and expiry
/// times.
///
/// This state is local to the node. Without it, a directory is just a prefix of existing keys. When the limit is
/// reached, empty implicit directories are dropped. If that frees no room, new implicit directories are not recorded
/// and disappear with their last key. Explicitly created directories are never dropped; creating another one fails
/// instead.
struct DirectoryTree: Sendable {
    struct Counts: Sendable, Equatable {
        var directories = 0
        /// The number of directories that were not recorded, or were dropped, because of the limit.
        var forgotten = 0
    }

    private var root = DirectoryTreeNode(createdIndex: 0)
    private var writesUntilPrune = 0
    /// The expiry times of the directories that this key space expires.
    private var expiries: [[UInt8]: DirectoryExpiry] = [:]
    /// `expiries` in expiry order. May contain stale items for directories that were renewed or removed.
    private var queue = Heap<ExpiringDirectory>()
    private(set) var counts = Counts()
    /// The maximum number of directories.
    let capacity: Int

    init(capacity: Int) { self.capacity = capacity }

    /// Returns the directory at a clean path. The root always exists.
    func directory(at path: ArraySlice<UInt8>) -> DirectoryTreeNode? {
        root.directory(at: path)
    }

    /// Records a directory and its ancestors.
    ///
    /// - Parameters:
    ///   - path: A clean path. The root is the empty path and is not recorded.
    ///   - hasKeys: Whether the store has keys below a path. Called only when the limit is reached.
    ///   - createdIndex: Returns the index to record for a directory that is not known yet.
    mutating func record(
        _ path: ArraySlice<UInt8>, hasKeys: ([UInt8]) -> Bool, createdIndex: (ArraySlice<UInt8>) -> Int64
    ) {
        let missing = missingCount(path)
        guard missing > 0 else { return }
        guard makeRoom(for: missing, hasKeys: hasKeys) else { return counts.forgotten += missing }
        root.insert(path, from: path.startIndex + 1, createdIndex: createdIndex)
        counts.directories += missing
    }

    /// Whether there is room to record a directory. Prunes the tree if necessary.
    mutating func hasRoom(for path: ArraySlice<UInt8>, hasKeys: ([UInt8]) -> Bool) -> Bool {
        makeRoom(for: missingCount(path), hasKeys: hasKeys)
    }

    /// Returns how many of `path` and its ancestors are not recorded.
    private func missingCount(_ path: ArraySlice<UInt8>) -> Int {
        let names = path.split(separator: UInt8(ascii: "/"))
        var known = root
        for (depth, name) in names.enumerated() {
            guard let next = known.children[Array(name)] else { return names.count - depth }
            known = next
        }
        return 0
    }

    private mutating func makeRoom(for missing: Int, hasKeys: ([UInt8]) -> Bool) -> Bool {
        guard counts.directories + missing > capacity else { return true }
        if writesUntilPrune <= 0 {
            root.prune(at: [], keeping: hasKeys)
            let left = root.size - 1
            counts.forgotten += counts.directories - left
            counts.directories = left
            // Avoid rescanning on every write when the tree is full of directories that are in use.
            writesUntilPrune = capacity / 4
        }
        guard counts.directories + missing <= capacity else {
            writesUntilPrune -= 1
            return false
        }
        return true
    }

    /// Marks a recorded directory as explicitly created and sets its expiry (nil for no TTL).
    ///
    /// - Parameter expiresLocally: False if another key space expires the directory.
    mutating func markExplicit(_ path: [UInt8], until end: DirectoryExpiry?, expiresLocally: Bool = true) {
        root.update(path.split(separator: UInt8(ascii: "/"))[...]) { directory in
            directory.isExplicit = true
            directory.end = end
        }
        expiries[path] = expiresLocally ? end : nil
        guard expiresLocally, let end else { return }
        queue.update(ExpiringDirectory(path: path, end: end.monotonic))
        // Rebuild the queue once most of its items are stale.
        guard queue.count > 2 * expiries.count + 64 else { return }
        queue = Heap()
        for (path, end) in expiries { queue.update(ExpiringDirectory(path: path, end: end.monotonic)) }
    }

    /// Resets every directory's TTL after a process pause longer than half the shortest TTL, because clients could not
    /// refresh during the pause. Leases are extended in the same way. O(n).
    mutating func extend(afterPause milliseconds: Int64, now: Moment) {
        guard let shortest = expiries.values.map(\.length).min(), milliseconds > shortest / 2 else { return }
        for (path, end) in expiries { markExplicit(path, until: end.extended(now: now)) }
    }

    /// Resets the TTLs that have less than half left, whose clients may have tried to refresh them in vain. O(n).
    mutating func restartLateDirectories(now: Moment) {
        for (path, end) in expiries where end.monotonic &- now.monotonic < end.length / 2 {
            markExplicit(path, until: end.extended(now: now))
        }
    }

    /// Whether any directory is scheduled to expire.
    var hasExpiringDirectories: Bool { !expiries.isEmpty }

    /// Marks a directory as no longer explicit. It remains only if it has subdirectories.
    mutating func markImplicit(_ path: [UInt8]) {
        expiries[path] = nil
        root.update(path.split(separator: UInt8(ascii: "/"))[...]) { directory in
            directory.isExplicit = false
            directory.end = nil
        }
        if root.directory(at: path[...])?.children.isEmpty == true { removeSubtree(path[...]) }
    }

    mutating func reset() {
        root = DirectoryTreeNode(createdIndex: 0)
        expiries = [:]
        queue = Heap()
        counts.directories = 0
    }

    /// Returns the directory with the earliest expiry at or before `now` (monotonic milliseconds).
    mutating func firstExpired(now: Int64) -> [UInt8]? {
        while let first = queue.first, first.end <= now {
            if expiries[first.path]?.monotonic == first.end { return first.path }
            queue.removeFirst()
        }
        return nil
    }

    /// Removes a directory and its descendants.
    mutating func removeSubtree(_ path: ArraySlice<UInt8>) {
        let removed = root.remove(path.split(separator: UInt8(ascii: "/"))[...])
        counts.directories -= removed?.size ?? 0
        guard !expiries.isEmpty else { return }
        expiries[Array(path)] = nil
        removed?.forEach(below: Array(path)) { expiries[$0] = nil }
    }
}

/// A recorded directory and its subdirectories.
struct DirectoryTreeNode: Sendable {
    var createdIndex: Int64
    /// Whether a client created the directory explicitly, in which case the store has a `DirectoryMarker` for it.
    var isExplicit = false
    /// When the directory and its contents expire, or nil if it has no TTL.
    var end: DirectoryExpiry?
    var children: [[UInt8]: DirectoryTreeNode] = [:]

    /// Returns the directory at a path relative to this one.
    func directory(at path: ArraySlice<UInt8>) -> DirectoryTreeNode? {
        var current = self
        var name: [UInt8] = []
        name.reserveCapacity(path.count)
        for index in path.startIndex...path.endIndex {
            if index < path.endIndex, path[index] != UInt8(ascii: "/") {
                name.append(path[index])
            } else if !name.isEmpty {
                guard let next = current.children[name] else { return nil }
                current = next
                name.removeAll(keepingCapacity: true)
            }
        }
        return current
    }

    /// Whether this directory or a descendant was created explicitly.
    var containsExplicit: Bool { isExplicit || children.values.contains { $0.containsExplicit } }

    fileprivate mutating func update(
        _ names: ArraySlice<ArraySlice<UInt8>>, _ change: (inout DirectoryTreeNode) -> Void
    ) {
        guard let name = names.first.map(Array.init) else { return change(&self) }
        children[name]?.update(names.dropFirst(), change)
    }

    /// The number of directories in this subtree, including this one.
    fileprivate var size: Int { children.values.reduce(1) { $0 + $1.size } }

    /// Inserts the directory at `path` and any missing ancestors. The part of `path` before `start` is this directory's
    /// path.
    fileprivate mutating func insert(
        _ path: ArraySlice<UInt8>, from start: Int, createdIndex: (ArraySlice<UInt8>) -> Int64
    ) {
        let end = path[start...].firstIndex(of: UInt8(ascii: "/")) ?? path.endIndex
        let name = Array(path[start..<end])
        if children[name] == nil {
            children[name] = DirectoryTreeNode(createdIndex: createdIndex(path[..<end]))
        }
        if end < path.endIndex {
            children[name]?.insert(path, from: end + 1, createdIndex: createdIndex)
        }
    }

    /// Removes and returns the subtree at the given relative path components.
    fileprivate mutating func remove(_ names: ArraySlice<ArraySlice<UInt8>>) -> DirectoryTreeNode? {
        guard let name = names.first.map(Array.init) else { return nil }
        if names.count == 1 { return children.removeValue(forKey: name) }
        return children[name]?.remove(names.dropFirst())
    }

    /// Calls `body` with the path of each descendant. `path` is this directory's path.
    fileprivate func forEach(below path: [UInt8], _ body: ([UInt8]) -> Void) {
        for (name, directory) in children {
            let below = path + [UInt8(ascii: "/")] + name
            body(below)
            directory.forEach(below: below, body)
        }
    }

    /// Drops every descendant that contains no keys and no explicitly created directory.
    fileprivate mutating func prune(at path: [UInt8], keeping hasKeys: ([UInt8]) -> Bool) {
        for name in children.keys {
            let below = path + [UInt8(ascii: "/")] + name
            if children[name]?.containsExplicit == true || hasKeys(below) {
                children[name]?.prune(at: below, keeping: hasKeys)
            } else {
                children[name] = nil
            }
        }
    }
}

/// The expiry time of a directory.
struct DirectoryExpiry: Sendable, Equatable {
    /// The deadline in monotonic milliseconds, which determines expiry.
    let monotonic: Int64
    /// The deadline in Unix milliseconds, which is reported to clients.
    let unix: Int64
    /// The TTL in milliseconds.
    let length: Int64

    /// Returns the expiry with the full TTL restarted from `now`, if that is later.
    func extended(now: Moment) -> DirectoryExpiry {
        let more = max(0, now.monotonic &+ length &- monotonic)
        return DirectoryExpiry(monotonic: monotonic &+ more, unix: unix &+ more, length: length)
    }

    func expiry(now: Int64) -> KeyspaceExpiry { KeyspaceExpiry(expiresAt: unix, millisecondsLeft: monotonic &- now) }
}

/// A directory in the expiry queue. On a tie the shorter path comes first, because expiring a parent also removes its
/// descendants.
struct ExpiringDirectory: HeapElement, Sendable {
    let path: [UInt8]
    let end: Int64

    func precedes(_ other: ExpiringDirectory) -> Bool { (end, path.count) < (other.end, other.path.count) }
}
