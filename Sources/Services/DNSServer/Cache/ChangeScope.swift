import Basics

/// A group of names whose cached responses are invalidated together. Unrelated groups may share a scope, which only
/// causes some responses to be composed again.
package struct ChangeScope: Hashable, Sendable {
    /// The number of distinct scopes.
    static var count: Int { 1 << 16 }

    /// The zones, the settings and the state of a whole site. Every response depends on them.
    static var configuration: ChangeScope { ChangeScope(number: 0) }
    /// Every change that is visible in the DNS.
    package static var anyChange: ChangeScope { ChangeScope(number: 1) }
    /// The SOA serials that zone transfers assign.
    static var serials: ChangeScope { ChangeScope(number: 2) }
    private static var reservedCount: Int { 3 }

    let number: UInt16

    init(number: UInt16) { self.number = number }

    /// A scope that a `RecordProvider` defines.
    package init(_ key: some Hashable) { self.init(hash: UInt64(truncatingIfNeeded: key.hashValue)) }

    /// The scope of everything at and below the names that begin with a label, in any tag, namespace or site. For the
    /// label of a service, those are its instances, its policy and the copies from other sites.
    package init(label: some Sequence<UInt8>) { self.init(hash: FNV1a(label).value) }

    /// The scope of the first label of a name in wire format.
    package init(name: [UInt8]) { self.init(label: name[1...].prefix(Int(name[0]))) }

    private init(hash: UInt64) {
        number = UInt16(Self.reservedCount) + UInt16(hash % UInt64(Self.count - Self.reservedCount))
    }
}

/// The scopes that a response was composed from, apart from the subtree of the name at which it is cached.
package struct Dependencies: Sendable {
    /// The numbers of the scopes. `ChangeScope.configuration` fills the unused lanes, which always include the last.
    private(set) var numbers: SIMD8<UInt16> = .zero
    private var count: Int = 0

    package init() {}

    package var isEmpty: Bool { count == 0 }

    /// Adds a scope. A response that has too many depends on every change.
    package mutating func insert(_ scope: ChangeScope) {
        guard !any(numbers .== scope.number) else { return }
        guard count < numbers.scalarCount - 1 else { return numbers[0] = ChangeScope.anyChange.number }
        numbers[count] = scope.number
        count += 1
    }
}
