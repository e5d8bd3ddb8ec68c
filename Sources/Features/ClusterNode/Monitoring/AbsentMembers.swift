import Memberlist

/// The members that failed or left and may return. The member list drops them after half a minute, which is shorter
/// than a reboot.
struct AbsentMembers: Sendable {
    /// Beyond this, the member that has been absent for longest is dropped.
    static let maxCount: Int = 64
    static let retention: Milliseconds = 7 * 86_400_000

    private var members: [(name: NodeName, since: Milliseconds)] = []

    mutating func add(_ name: NodeName, now: Milliseconds) {
        remove(name)
        members = members.suffix(Self.maxCount - 1) + [(name, now)]
    }

    mutating func remove(_ name: NodeName) { members.removeAll { $0.name == name } }

    func names(now: Milliseconds) -> [String] {
        members.filter { now - $0.since < Self.retention }.map { "\($0.name)" }.sorted()
    }
}
