import RegistryStore

/// Finds the watch groups that match a key without scanning all groups.
///
/// Single keys and prefixes are found by hash, with one lookup per distinct prefix length. Other ranges are rare and
/// are checked one by one.
struct WatchIndex {
    private var groups: [WatchInterest: WatchGroup] = [:]
    private var keys: [[UInt8]: [WatchGroup]] = [:]
    private var prefixes: [[UInt8]: [WatchGroup]] = [:]
    /// The number of prefixes of each length, shortest first.
    private var lengths: [(length: Int, count: Int)] = []
    private var others: [WatchGroup] = []

    var isEmpty: Bool { groups.isEmpty }
    var all: some Collection<WatchGroup> { groups.values }

    /// Returns the group for an interest, creating it if necessary.
    mutating func group(_ interest: WatchInterest) -> WatchGroup {
        if let group = groups[interest] { return group }
        let group = WatchGroup(interest: interest)
        groups[interest] = group
        if interest.keys.isOneKey {
            keys[interest.keys.lower, default: []].append(group)
        } else if let prefix = interest.keys.prefix {
            if prefixes[prefix] == nil { count(prefix.count, 1) }
            prefixes[prefix, default: []].append(group)
        } else {
            others.append(group)
        }
        return group
    }

    /// Removes an empty group.
    mutating func remove(_ group: WatchGroup) {
        let interest = group.interest
        groups[interest] = nil
        if interest.keys.isOneKey {
            Self.remove(group, from: &keys[interest.keys.lower])
        } else if let prefix = interest.keys.prefix {
            Self.remove(group, from: &prefixes[prefix])
            if prefixes[prefix] == nil { count(prefix.count, -1) }
        } else {
            others.removeAll { $0 === group }
        }
    }

    func forEach(matching key: [UInt8], _ body: (WatchGroup) -> Void) {
        if !keys.isEmpty { keys[key]?.forEach(body) }
        for (length, _) in lengths {
            guard length <= key.count else { break }
            prefixes[length == key.count ? key : Array(key[..<length])]?.forEach(body)
        }
        for group in others where group.interest.keys.contains(key) { body(group) }
    }

    private static func remove(_ group: WatchGroup, from list: inout [WatchGroup]?) {
        list?.removeAll { $0 === group }
        if list?.isEmpty == true { list = nil }
    }

    /// Adds `change` to the number of prefixes that have this length.
    private mutating func count(_ length: Int, _ change: Int) {
        let offset = lengths.firstIndex { $0.length >= length } ?? lengths.count
        if offset < lengths.count, lengths[offset].length == length {
            lengths[offset].count += change
            if lengths[offset].count == 0 { lengths.remove(at: offset) }
        } else {
            lengths.insert((length, change), at: offset)
        }
    }
}
