import Basics

/// The memory that entries take beyond `Entry.cost`: their decoded fields, their names in the DNS view and the state of
/// their checks. The store tracks it only if it has `MemoryCeilings`.
///
/// The sizes are rounded up from the growth of a server's resident memory, and
/// `Tests/Conformance/memory/test_estimate.py` compares the two.
struct EntryOverhead {
    /// A service's nodes in the DNS view and the store's indexes.
    static let serviceBytes = 450
    /// A granted lease's columns, and its slots in the ID table and the timer wheel.
    static let grantedLeaseBytes = 200
    /// The nodes of one `SERVICE.TAG` name, which the instances with that tag share.
    private static let tagNameBytes = 350
    /// An instance's leaf below one of its tags, with up to one mapped form.
    private static let tagBytes = 120
    /// A name with a part that is not a valid DNS label, such as `Key=value` or Consul's `NODE:ID`, is also in the view
    /// in mapped forms. These are the sizes of a leaf's further form, and of a shared name's forms without their text.
    private static let (formBytes, mappedNameBytes): (Int, Int) = (50, 80)
    /// The longest text that a label in the view retains.
    private static let maxLabelText = 190
    /// The box for `RareFields` and the headers of its arrays.
    private static let rareFieldsBytes = 160
    /// A decoded check and result, and the health monitor's timer and state for them.
    private static let checkBytes = 700
    /// In addition, the scheduled probe of a check other than a TTL check.
    private static let probeBytes = 1_800
    /// A decoded header of a check, in an array that was built by appending.
    private static let headerBytes = 64
    /// The nodes of a name that comes from a key: a raw service value or a dynamic record.
    private static let keyNameBytes = 300
    /// Each label of such a name beyond the usual depth, because other names may not share its node.
    private static let labelBytes = 520

    private let apis: [APIProfile]
    private(set) var bytes = 0
    /// The number of instances under each `SERVICE.TAG` name, by the hash of that name.
    private var tagNames: [Int: Int] = [:]

    init(apis: [APIProfile]) { self.apis = apis }

    mutating func add(_ entry: Entry) {
        bytes += ownBytes(of: entry)
        Self.forEachTagName(of: entry) { name, size in
            let count = tagNames[name, default: 0]
            if count == 0 { bytes += size }
            tagNames[name] = count + 1
        }
    }

    mutating func remove(_ entry: Entry) {
        bytes -= ownBytes(of: entry)
        Self.forEachTagName(of: entry) { name, size in
            guard let count = tagNames[name] else { return }
            if count == 1 { bytes -= size }
            tagNames[name] = count == 1 ? nil : count - 1
        }
    }

    /// Returns an upper bound on the growth of `bytes` when `current` replaces `previous`.
    func growth(from previous: Entry?, to current: Entry) -> Int {
        var growth = ownBytes(of: current) - (previous.map(ownBytes) ?? 0)
        Self.forEachTagName(of: current) { name, size in if tagNames[name] == nil { growth += size } }
        return growth
    }

    /// The overhead that an entry does not share with others.
    private func ownBytes(of entry: Entry) -> Int { Self.decodedBytes(of: entry) + (apis.bytes(of: entry) ?? 0) }

    /// The part of `ownBytes` in the store, the DNS view and the health monitor.
    private static func decodedBytes(of entry: Entry) -> Int {
        var bytes = leafBytes(of: entry)
        // The cost of such a record covers all of it, because it has no names and is in only one index.
        guard let rare = entry.rare, !entry.isScopeRecord, !entry.isDownRecord else { return bytes }
        bytes += rareFieldsBytes + unusedBytes(of: rare.metadata) + unusedBytes(of: rare.extra)
        bytes += unusedBytes(of: rare.storedValue)
        if let health = rare.health {
            // The cost has the document, but not the decoded copy of its strings.
            bytes += health.document.capacity + max(health.value.checks.count, health.value.results.count) * checkBytes
            bytes += probeCount(of: health.value) * probeBytes
            bytes += health.value.checks.reduce(0) { $0 + $1.headers.count } * headerBytes
        }
        guard rare.storedValue != nil, !entry.isAPIRecord else { return bytes }
        // The usual depths are those of `/skydns/local/skydns/web/1` and `local.skydns.laptop`.
        if entry.isService { return bytes + nameBytes(of: entry.key, separator: "/", usualCount: 5) }
        return entry.namespace.kind == .records
            ? bytes + nameBytes(of: entry.key, separator: ".", usualCount: 2) : bytes
    }

    /// The size of an instance's leaves below its tags.
    private static func leafBytes(of entry: Entry) -> Int {
        let tags: [String] = entry.common.tags
        guard !tags.isEmpty else { return 0 }
        let own: Forms = Forms(of: entry.indexedID ?? "").union(Forms(of: entry.common.service))
        return tags.reduce(0) { $0 + tagBytes + max(0, own.union(Forms(of: $1)).count - 1) * formBytes }
    }

    /// The forms that a name has in the view besides its original.
    private struct Forms: OptionSet {
        static let label = Forms(rawValue: 1)
        static let hostName = Forms(rawValue: 2)
        static let withoutPunycode = Forms(rawValue: 4)

        let rawValue: UInt8

        init(rawValue: UInt8) { self.rawValue = rawValue }

        init(of text: String) {
            let bytes: Span<UInt8> = text.utf8Span.span
            self = KeyLayout.isLabel(bytes) ? [] : .label
            for index in bytes.indices.prefix(63) {
                switch bytes[index] {
                case 0x30...0x39, 0x41...0x5a, 0x61...0x7a: break
                case 0x80...: insert(.withoutPunycode)
                case UInt8(ascii: "_"): insert(.hostName)
                default: if index == 0 || index == min(bytes.count, 63) - 1 { insert(.hostName) }
                }
            }
        }

        var count: Int { rawValue.nonzeroBitCount }
    }

    /// Returns nil if the text is a valid label.
    private static func mappedLength(of text: String) -> Int? {
        KeyLayout.isLabel(text.utf8Span.span) ? nil : min(text.utf8.count, maxLabelText)
    }

    /// An instance has only the results here if its API stores the check definitions in `extra`.
    private static func probeCount(of health: InstanceHealth) -> Int {
        guard health.checks.isEmpty else { return health.checks.count { $0.kind != .ttl } }
        return health.results.count { HealthCheck.Kind(rawValue: $0.type) ?? .ttl != .ttl }
    }

    /// An array that was built by appending can have twice the capacity that it needs.
    private static func unusedBytes(of array: [UInt8]?) -> Int { array.map { $0.capacity - $0.count } ?? 0 }

    private static func nameBytes(of key: [UInt8], separator: Unicode.Scalar, usualCount: Int) -> Int {
        keyNameBytes + max(0, key.count { $0 == UInt8(ascii: separator) } - usualCount) * labelBytes
    }

    /// Calls `body` with the hash and the size of each `SERVICE.TAG` name.
    private static func forEachTagName(of entry: Entry, _ body: (Int, Int) -> Void) {
        guard !entry.common.tags.isEmpty else { return }
        // Bytes are hashed, because `String` equates canonically equivalent names, whose sizes differ.
        var service = Hasher()
        service.combine(entry.namespace)
        for byte in entry.common.service.utf8 { service.combine(byte) }
        service.combine(UInt8.max)
        let serviceSize: Int = mappedLength(of: entry.common.service).map { mappedNameBytes + 4 * $0 } ?? 0
        for tag in entry.common.tags {
            var name = service
            for byte in tag.utf8 { name.combine(byte) }
            let tagSize: Int? = mappedLength(of: tag).map { 2 * mappedNameBytes + 8 * $0 }
            body(name.finalize(), tagNameBytes + max(serviceSize, tagSize ?? 0))
        }
    }
}
