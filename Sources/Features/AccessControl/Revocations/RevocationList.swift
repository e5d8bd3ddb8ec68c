import APISupport
import RegistryStore
import Synchronization

/// The revocations that this node enforces. It follows the registry, so that a request needs no lock of the store.
///
/// It forgets a revocation only once the token has expired. If a record disappears earlier, as when an external store
/// is restored from a snapshot, the list keeps it until `RevocationPart` has written it again.
final class RevocationList: RegistryObserver {
    /// The facts of a token that revocations are compared with.
    struct Candidate: Sendable {
        fileprivate let token: UInt64
        fileprivate let subject: UInt64?
        fileprivate let issued: Int64

        init(_ claims: TokenKeys.Claims) {
            token = RevocationList.number(claims.hash)
            subject = claims.origin.subject.map { RevocationList.number(ofSubject: $0, in: claims.namespace) }
            issued = claims.origin.issued ?? .min
        }
    }

    private struct State {
        var tokens: Set<UInt64> = []
        /// The latest revocation time of each subject.
        var subjects: [UInt64: Int64] = [:]
        /// The records that the store has lost, by key.
        var lost: [[UInt8]: Revocation] = [:]
        var stored: (count: Int, bytes: Int) = (0, 0)

        func supersedes(_ revocation: Revocation) -> Bool {
            guard revocation.tokenHash == nil, let subject = revocation.subject else { return false }
            return subjects[number(ofSubject: subject, in: revocation.tenant)] ?? .min > revocation.time
        }
    }

    /// Yields after the revocations have changed.
    let changes: AsyncStream<Void>
    private let continuation: AsyncStream<Void>.Continuation
    private let state = Mutex(State())
    private let additions = Atomic<Int>(0)
    private let clock: RegistryClock

    init(clock: RegistryClock) {
        self.clock = clock
        (changes, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Changes with every new revocation. While it does not, an accepted token needs no further check.
    var generation: Int { additions.load(ordering: .sequentiallyConsistent) }

    /// The number of stored records, and the size of their values.
    var stored: (count: Int, bytes: Int) { state.withLock { $0.stored } }

    func covers(_ candidate: Candidate) -> Bool {
        state.withLock { state in
            if state.tokens.contains(candidate.token) { return true }
            return candidate.subject.flatMap { state.subjects[$0] }.map { candidate.issued <= $0 } ?? false
        }
    }

    /// Whether a record is no longer needed: a later one covers its subject, or its token had expired at `time`.
    func isObsolete(_ revocation: Revocation, at time: Int64) -> Bool {
        revocation.expiry ?? .max < time || state.withLock { $0.supersedes(revocation) }
    }

    /// Returns the records that the store has lost and that are still needed.
    func lostRecords() -> [Revocation] {
        let now: Int64 = clock.unixMilliseconds()
        return state.withLock { state in
            let needed = state.lost.filter { $0.value.expiry ?? .max >= now && !state.supersedes($0.value) }
            state.lost = needed
            return Array(needed.values)
        }
    }

    // MARK: Following the registry

    var readsContent: Bool { false }

    /// Starts with the stored records, and follows their changes.
    func follow(_ registry: Registry) {
        registry.addObserver(self)
        let entries: [Entry] = registry.snapshot().entries(in: Revocation.namespace)
        apply(entries.map { (previous: nil, current: $0) })
    }

    func registryDidChange(_ batch: ChangeBatch) {
        guard batch.concerns(Revocation.namespace) else { return }
        apply(batch.changes.filter { $0.namespace == Revocation.namespace }.map { ($0.previous, $0.current) })
    }

    private func apply(_ changes: [(previous: Entry?, current: Entry?)]) {
        var hasChanged = false
        for (previous, current) in changes {
            if let previous, let revocation = Revocation(previous) {
                remove(revocation, of: previous)
                hasChanged = true
            }
            if let current, let revocation = Revocation(current) {
                add(revocation, of: current)
                hasChanged = true
            }
        }
        guard hasChanged else { return }
        additions.add(1, ordering: .sequentiallyConsistent)
        continuation.yield()
    }

    private func add(_ revocation: Revocation, of entry: Entry) {
        state.withLock { state in
            state.stored = (state.stored.count + 1, state.stored.bytes + (entry.storedValue?.count ?? 0))
            state.lost[entry.key] = nil
            if let hash = revocation.tokenHash {
                state.tokens.insert(Self.number(hash))
            } else if let subject = revocation.subject {
                let number: UInt64 = Self.number(ofSubject: subject, in: revocation.tenant)
                state.subjects[number] = max(state.subjects[number] ?? .min, revocation.time)
            }
        }
    }

    private func remove(_ revocation: Revocation, of entry: Entry) {
        let hasExpired: Bool = revocation.expiry ?? .max < clock.unixMilliseconds()
        state.withLock { state in
            state.stored = (state.stored.count - 1, state.stored.bytes - (entry.storedValue?.count ?? 0))
            if hasExpired, let hash = revocation.tokenHash {
                state.tokens.remove(Self.number(hash))
            } else {
                state.lost[entry.key] = revocation
            }
        }
    }

    /// The first 64 bits of a hash. A collision could only reject a token, and is too unlikely to matter.
    private static func number(_ hash: String) -> UInt64 { UInt64(hash.prefix(16), radix: 16) ?? 0 }

    private static func number(ofSubject subject: String, in tenant: String) -> UInt64 {
        number(Revocation.hash(ofSubject: subject, in: tenant))
    }
}
