import APISupport
import RegistryStore

/// Finds instances by a name that the store does not index, such as a VIP address.
///
/// It holds only the hashes of the names, so callers must check the candidates that it returns.
struct NameIndex: InstanceIndex {
    /// An entry that equals every other entry with its key.
    private struct Member: Hashable {
        let entry: Entry

        static func == (a: Member, b: Member) -> Bool { a.entry.key == b.entry.key }
        func hash(into hasher: inout Hasher) { hasher.combine(entry.key) }
    }

    private let names: @Sendable (EurekaView) -> [String]
    /// The names with one instance, which are most instance IDs. They need no set.
    private var unique: [Int: Entry] = [:]
    private var shared: [Int: Set<Member>] = [:]
    private var setBytes: Int = 0

    /// - Parameter names: Returns the names of an instance.
    init(names: @escaping @Sendable (EurekaView) -> [String]) { self.names = names }

    /// Hash tables are at most three quarters full.
    var bytes: Int { (unique.capacity + shared.capacity) * 22 + setBytes }

    private static func bytes(of members: Set<Member>) -> Int { 96 + members.capacity * 11 }

    /// Returns the instances that may have this name, in any order.
    func candidates(named name: String) -> [Entry] {
        let hash: Int = name.hashValue
        return unique[hash].map { [$0] } ?? shared[hash]?.map(\.entry) ?? []
    }

    mutating func add(_ entry: Entry) {
        for hash in hashes(of: entry) {
            var members: Set<Member> = takeMembers(hash)
            members.update(with: Member(entry: entry))
            store(members, hash)
        }
    }

    mutating func remove(_ entry: Entry) {
        for hash in hashes(of: entry) {
            var members: Set<Member> = takeMembers(hash)
            members.remove(Member(entry: entry))
            store(members, hash)
        }
    }

    private func hashes(of entry: Entry) -> [Int] { EurekaView(entry).map(names)?.map(\.hashValue) ?? [] }

    private mutating func takeMembers(_ hash: Int) -> Set<Member> {
        if let entry: Entry = unique.removeValue(forKey: hash) { return [Member(entry: entry)] }
        guard let members: Set<Member> = shared.removeValue(forKey: hash) else { return [] }
        setBytes -= Self.bytes(of: members)
        return members
    }

    private mutating func store(_ members: Set<Member>, _ hash: Int) {
        guard members.count > 1 else { return unique[hash] = members.first?.entry }
        shared[hash] = members
        setBytes += Self.bytes(of: members)
    }
}
