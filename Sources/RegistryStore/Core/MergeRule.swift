/// Last writer wins: for each key the greatest version is retained, whether it is a value or a removal.
///
/// Versions are totally ordered and unique (each dot identifies one operation), so taking the greatest is commutative,
/// associative and idempotent. A set of operations therefore gives the same state in any order and with any duplicates.
enum MergeRule {
    /// Returns whether an incoming operation replaces its key's state. `known` is the version of the entry or its
    /// tombstone.
    static func wins(_ incoming: Version, over known: Version?) -> Bool {
        guard let known else { return true }
        return known < incoming
    }
}
