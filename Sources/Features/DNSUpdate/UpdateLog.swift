import DNSWire
import RegistryStore
import TSIG

/// Leased registry entries about recent updates. They are written in the same batch as the records, and so are
/// persisted, replicated and shared through an external store together with them.
///
/// | Key | Value |
/// | --- | --- |
/// | `result/<hash of key name>/<hash of MAC>` | The RCODE of a request, for as long as its signature is valid |
/// | `name/<hash of name>` | The hash of a name's records after its last update, and the hash of that update's MAC |
struct UpdateLog: Sendable {
    static let namespace = Namespace.default.with(.updateLog)
    /// The most results per TSIG key. With the usual fudge of 300 s, this allows about 275 updates per second.
    static let defaultCapacity = 100_000
    /// How long a result outlives its signature, which covers nodes whose clocks are behind.
    static let marginSeconds: Int64 = 60
    /// Must exceed the time by which a mirror that accepts updates can lag behind its store.
    private static let nameLeaseMilliseconds: Int64 = 600_000
    private static let resultPrefix = Array("result/".utf8)

    let registry: Registry
    var capacity = defaultCapacity

    // MARK: Results

    /// The number of results of all keys.
    var resultCount: Int { count(prefix: Self.resultPrefix) }

    /// Returns the result of a request that has been processed before.
    func result(of session: TSIGSession) -> RCODE? {
        guard let entry = registry.entry(namespace: Self.namespace, key: Self.key(of: session)) else { return nil }
        // An unreadable value still proves that this is a replay.
        return UInt16(String(decoding: entry.storedValue ?? [], as: UTF8.self)).map(RCODE.init) ?? .servFail
    }

    /// Returns the write that stores a result. It fails if another node has stored one first.
    ///
    /// Throws SERVFAIL if the key has too many results, because evicting one would allow its replay.
    func put(_ rcode: RCODE, of session: TSIGSession, unixSeconds: Int64) throws(UpdateRejection) -> Intent {
        guard count(prefix: Self.prefix(of: session.keyName)) < capacity else {
            throw UpdateRejection(.servFail, "the replay log is full: this key has \(capacity) unexpired updates")
        }
        let seconds = max(0, session.validUntil - unixSeconds) + Self.marginSeconds
        return .put(
            namespace: Self.namespace, key: Self.key(of: session), value: .bytes(Array("\(rcode.rawValue)".utf8)),
            lease: .own(milliseconds: seconds * 1000), preconditions: [.absent])
    }

    private func count(prefix: [UInt8]) -> Int {
        let keys = KeyRange(prefix: prefix)
        return registry.range(namespace: Self.namespace, lower: keys.lower, upper: keys.upper, limit: 1).totalCount
    }

    private static func prefix(of keyName: OwnerName) -> [UInt8] { resultPrefix + hash(keyName.wire) + "/".utf8 }
    private static func key(of session: TSIGSession) -> [UInt8] { prefix(of: session.keyName) + hash(session.mac) }
    private static func hash(_ bytes: [UInt8]) -> [UInt8] { Array(SHA256.hex(bytes, digits: 32).utf8) }

    // MARK: Name versions

    /// The entry that every update of a name rewrites conditionally, so that nodes that share an external store detect
    /// each other's writes. A condition on the records themselves could not detect an addition.
    struct NameVersion {
        fileprivate let key: [UInt8]
        fileprivate let entry: Entry?

        /// Whether `records` are those that the last update left. If not, the mirror may not have all its writes yet.
        func matches(_ records: [DynamicRecord]) -> Bool {
            entry?.storedValue?.starts(with: Self.hash(records)) ?? true
        }

        /// Returns the write that fails if the name has been updated since this version was read.
        func put(_ records: [DynamicRecord], by session: TSIGSession) -> Intent {
            .put(
                namespace: namespace, key: key, value: .bytes(Self.hash(records) + UpdateLog.hash(session.mac)),
                lease: .own(milliseconds: nameLeaseMilliseconds),
                preconditions: [entry.map { .modRevision($0.modRevision) } ?? .absent])
        }

        private static func hash(_ records: [DynamicRecord]) -> [UInt8] {
            UpdateLog.hash(Array(records.map(\.key).sorted { $0.lexicographicallyPrecedes($1) }.joined()))
        }
    }

    /// Call this before reading the name's records.
    func version(of name: OwnerName) -> NameVersion {
        let key = Array("name/".utf8) + Self.hash(name.wire)
        return NameVersion(key: key, entry: registry.entry(namespace: Self.namespace, key: key))
    }
}
