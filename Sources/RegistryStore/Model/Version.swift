/// The kind of an operation. If hybrid timestamps are equal, the greater kind wins.
package enum OperationKind: UInt8, Comparable, Sendable {
    case write = 0
    case expiry = 1
    case delete = 2

    package static func < (a: OperationKind, b: OperationKind) -> Bool { a.rawValue < b.rawValue }
}

/// The replicated version of an entry. Versions are totally ordered by comparing their fields in declaration order.
///
/// `hlc` is a hybrid logical timestamp with 48 bits of Unix milliseconds and a 16-bit counter. `origin` identifies a
/// process and is chosen randomly at startup. `sequence` numbers that origin's operations consecutively from 1.
package struct Version: Hashable, Comparable, Sendable {
    package var hlc: UInt64
    package var kind: OperationKind
    package var origin: UInt64
    package var sequence: UInt64

    package init(hlc: UInt64, kind: OperationKind, origin: UInt64, sequence: UInt64) {
        self.hlc = hlc
        self.kind = kind
        self.origin = origin
        self.sequence = sequence
    }

    /// When the client wrote, in Unix milliseconds.
    package var milliseconds: Int64 { HybridClock.milliseconds(of: hlc) }

    /// Returns whether both versions stem from the same client write. An internal rewrite changes the counter but not
    /// the milliseconds.
    package func isSameClientWrite(as other: Version) -> Bool { hlc >> 16 == other.hlc >> 16 }

    package static func < (a: Version, b: Version) -> Bool {
        (a.hlc, a.kind.rawValue, a.origin, a.sequence) < (b.hlc, b.kind.rawValue, b.origin, b.sequence)
    }
}
