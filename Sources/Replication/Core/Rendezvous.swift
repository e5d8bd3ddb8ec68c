package import RegistryStore

/// Rendezvous hashing: picks the member with the highest hash of both names. When a member joins or leaves, only its
/// own assignments change.
package enum Rendezvous {
    /// Returns the member that takes over the leases of the given absent owner, or nil if there is no other member.
    package static func successor(of ownerNode: String, among members: [String], key: KeyedHash.Key = .shared)
        -> String?
    {
        var best: (score: UInt64, name: String)?
        for name in members where !sameName(name, ownerNode) {
            var hash = KeyedHash(key)
            hash.append(ownerNode)
            hash.append(name)
            let score = hash.value()
            if let best, (score, name.utf8.count) <= (best.score, best.name.utf8.count) { continue }
            best = (score, name)
        }
        return best?.name
    }
}

/// Compares two node names bytewise.
func sameName(_ a: String, _ b: String) -> Bool { a.utf8.elementsEqual(b.utf8) }

/// Orders two node names bytewise.
func precedes(_ a: String, _ b: String) -> Bool { a.utf8.lexicographicallyPrecedes(b.utf8) }

extension [String] {
    /// Returns whether these node names, which must be sorted by `precedes`, contain a name. O(log n), so that a
    /// membership change does not take quadratic time.
    func containsSorted(_ name: String) -> Bool {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if precedes(self[middle], name) { low = middle + 1 } else { high = middle }
        }
        return low < count && sameName(self[low], name)
    }
}
