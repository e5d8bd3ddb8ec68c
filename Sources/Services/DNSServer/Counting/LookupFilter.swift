package import DNSWire
import Synchronization

/// Counts one thread's lookups by name, client and outcome, without locks or allocation.
///
/// A repeated lookup only updates the counter in its slot, which the reader polls. The first one takes over a slot, and
/// sends the reader a `Report` with the name and the client. `ReportAdmission` limits the rate of reports.
/// SAFETY: there is one writer and one reader at a time, and they share only atomics and the ring. Slot numbers are
/// masked to the size of `words`. Reports are read with the length stored in their header.
@safe
package final class LookupFilter: @unchecked Sendable {
    /// The state of a slot.
    package struct Counter: Sendable, BitwiseCopyable {
        /// The count in the upper 24 bits, and the tag in the others.
        fileprivate var word: UInt64
        /// The time of the last lookup, in monotonic milliseconds.
        package fileprivate(set) var time: Int64

        /// Whether no lookup has had the slot yet.
        package var isUnused: Bool { word == 0 }

        /// Returns the number of lookups since an earlier state, or nil if the slot has been taken over meanwhile.
        package func lookups(since earlier: Counter) -> Int? {
            (word ^ earlier.word) & tagMask == 0 ? Int((word &- earlier.word) >> tagBits) : nil
        }
    }

    /// A lookup that has taken over a slot.
    package struct Report: Sendable, BitwiseCopyable {
        package let client: IPAddress
        /// The new state of the slot, and its last state before.
        package let counter: Counter
        package let replaced: Counter
        package let slot: Int32
        /// The number of lookups that this one stands for, which is 1 unless it is a sample.
        package let weight: UInt16
        /// The response's AA flag and RCODE. A compact denial of existence counts as NXDOMAIN.
        package let outcome: MessageFlags
        /// Whether the query has a flag or an option that is typical of a resolver.
        package let isFromResolver: Bool
        fileprivate let nameLength: UInt8
    }

    /// The memory of one slot.
    package static let slotBytes: Int = 16
    /// The number of slots that a lookup can occupy, which share a cache line.
    private static var ways: Int { 4 }
    private static var outcomeMask: UInt16 { WireFormat.Header.authoritative | 0x0f }

    package let slotCount: Int
    /// The flags that a response needs in order to be counted.
    private let requiredFlags: UInt16
    private let seeds: (UInt64, UInt64)
    /// The two words of each slot's `Counter`.
    private let words: UnsafeMutablePointer<Atomic<UInt64>>
    private let ring: ByteRing
    private var admission: ReportAdmission
    private let unreported = Atomic<Int>(0)

    /// - Parameters:
    ///   - slotCount: A power of two, at least 4.
    ///   - countsExternalNames: Whether responses that are not authoritative count too.
    package init(slotCount: Int, ringBytes: Int, countsExternalNames: Bool, seed: UInt64) {
        precondition(slotCount >= Self.ways && slotCount.nonzeroBitCount == 1)
        self.slotCount = slotCount
        requiredFlags = countsExternalNames ? 0 : WireFormat.Header.authoritative
        seeds = (Self.mix(seed, 0x9e37_79b9_7f4a_7c15), Self.mix(~seed, 0xd6e8_feb8_6659_fd93))
        unsafe words = UnsafeMutableRawPointer.allocate(byteCount: slotCount * Self.slotBytes, alignment: 64)
            .bindMemory(to: Atomic<UInt64>.self, capacity: 2 * slotCount)
        for index in 0..<2 * slotCount { unsafe (words + index).initialize(to: Atomic(0)) }
        ring = ByteRing(capacity: ringBytes)
        admission = ReportAdmission(seed: seeds.0)
    }

    deinit { unsafe words.deallocate() }

    // MARK: Counting

    /// The entry point for the thread that counts. The caller must retain the filter.
    var writer: Writer {
        unsafe Writer(
            requiredFlags: requiredFlags.bigEndian, setMask: slotCount - Self.ways, seed: seeds.0, words: words,
            filter: Unmanaged.passUnretained(self))
    }

    @inline(never)
    private func report(
        _ query: UnsafeRawPointer, _ parsed: ParsedQuery, from client: IPAddress,
        response: UnsafeRawBufferPointer, first: Int, _ new: Counter
    ) {
        let outcome = unsafe MessageFlags(rawValue: UInt16(bigEndian: Self.rawFlags(of: response)) & Self.outcomeMask)
        let weight: UInt16 = admission.weight(
            client: Self.mix(client.low ^ seeds.0, client.high ^ seeds.1),
            hasResolved: outcome.rawValue == WireFormat.Header.authoritative,
            usedQuarters: 4 &* ring.usedBytes / ring.capacity, now: new.time)
        if weight > 0 {
            let slot: Int = victim(first: first, tag: new.word)
            let isDenial: Bool = unsafe parsed.dnssecOK && Self.isCompactDenial(response)
            let report = Report(
                client: client, counter: new, replaced: counter(at: slot), slot: Int32(slot), weight: weight,
                outcome: isDenial ? outcome.with(opcode: .query, rcode: .nxDomain) : outcome,
                isFromResolver: !parsed.recursionDesired || parsed.dnssecOK || parsed.clientSubnetOffset != nil,
                nameLength: UInt8(truncatingIfNeeded: parsed.nameLength))
            let name = unsafe UnsafeRawBufferPointer(start: query + WireFormat.headerSize, count: parsed.nameLength)
            if unsafe withUnsafeBytes(of: report, { unsafe ring.write($0, name) }) {
                unsafe words[2 &* slot].store(new.word, ordering: .relaxed)
                return unsafe words[2 &* slot &+ 1].store(UInt64(truncatingIfNeeded: new.time), ordering: .releasing)
            }
        }
        guard outcome.rawValue & WireFormat.Header.authoritative != 0 else { return }
        unreported.store(unreported.load(ordering: .relaxed) &+ 1, ordering: .relaxed)
    }

    /// Whether a response has no answers, and an NSEC type bitmap that ends with NXNAME (RFC 9824 §3.1). That bitmap
    /// has 17 bytes in window 0, and no other type after NSEC, which is in the sixth.
    private static func isCompactDenial(_ response: UnsafeRawBufferPointer) -> Bool {
        guard unsafe response.loadUnaligned(fromByteOffset: 6, as: UInt16.self) == 0, response.count > 31 else {
            return false
        }
        for start in WireFormat.headerSize..<response.count - 18
        where unsafe response[start + 18] == 0x80 && response[start] == 0 && response[start + 1] == 17 {
            if unsafe response.loadUnaligned(fromByteOffset: start + 10, as: UInt64.self) == 0 { return true }
        }
        return false
    }

    /// Returns the slot that the pair had in the previous period, or else the least recently used one.
    private func victim(first: Int, tag: UInt64) -> Int {
        var oldest: (slot: Int, time: Int64) = (first, .max)
        for slot in first..<first &+ Self.ways {
            let counter: Counter = counter(at: slot)
            if counter.isUnused || (counter.word &+ 1) & tagMask == tag { return slot }
            if counter.time < oldest.time { oldest = (slot, counter.time) }
        }
        return oldest.slot
    }

    /// Returns the flags of a response in network byte order.
    @inline(__always)
    private static func rawFlags(of response: UnsafeRawBufferPointer) -> UInt16 {
        unsafe response.loadUnaligned(fromByteOffset: WireFormat.Header.flagsOffset, as: UInt16.self)
    }

    /// A folded 128-bit multiplication.
    @inline(__always)
    private static func mix(_ a: UInt64, _ b: UInt64) -> UInt64 {
        let product: (high: UInt64, low: UInt64) = a.multipliedFullWidth(by: b)
        return product.high ^ product.low
    }

    // MARK: Reading

    /// Returns the current state of a slot.
    package func counter(at slot: Int) -> Counter {
        let index: Int = 2 &* (slot & (slotCount &- 1))
        // The time comes first, so that the time of a new pair is never read with the tag of the old one.
        let time: UInt64 = unsafe words[index &+ 1].load(ordering: .acquiring)
        return Counter(word: unsafe words[index].load(ordering: .relaxed), time: Int64(truncatingIfNeeded: time))
    }

    /// Passes the reports since the last call to `body`, each with its lowercased name in wire format.
    package func takeReports(_ body: (Report, _ name: [UInt8]) -> Void) {
        let bytes: [UInt8] = ring.take()
        var position: Int = 0
        while position + MemoryLayout<Report>.size <= bytes.count {
            let report = unsafe bytes.withUnsafeBytes {
                unsafe $0.loadUnaligned(fromByteOffset: position, as: Report.self)
            }
            let start: Int = position + MemoryLayout<Report>.size
            position = start + Int(report.nameLength)
            body(report, TreeName.folded(Array(bytes[start..<position])))
        }
    }

    /// The total number of lookups of our own names that had no slot and were not reported.
    package var unreportedCount: Int { unreported.load(ordering: .relaxed) }
}

extension LookupFilter {
    /// What a repeated lookup needs. It is a plain value, so that the hot path counts no references.
    /// SAFETY: see `LookupFilter`, which must outlive it.
    @safe
    struct Writer: @unchecked Sendable {
        /// In network byte order.
        fileprivate let requiredFlags: UInt16
        fileprivate let setMask: Int
        fileprivate let seed: UInt64
        fileprivate let words: UnsafeMutablePointer<Atomic<UInt64>>
        fileprivate let filter: Unmanaged<LookupFilter>

        /// Whether a response is counted.
        @inline(__always)
        func wants(_ response: UnsafeRawBufferPointer) -> Bool {
            unsafe response.count >= WireFormat.headerSize
                && LookupFilter.rawFlags(of: response) & requiredFlags == requiredFlags
        }

        /// Counts a lookup if it has a slot, and returns false otherwise.
        ///
        /// - Parameters:
        ///   - response: One that the filter `wants`.
        ///   - now: The time in monotonic milliseconds.
        @inline(__always)
        func countRepeated(nameHash: UInt64, client: IPAddress, response: UnsafeRawBufferPointer, now: Int64) -> Bool {
            let (first, tag): (Int, UInt64) = unsafe position(nameHash, client, response, now: now)
            let set: UnsafeMutablePointer<Atomic<UInt64>> = unsafe words + 2 &* first
            for way in 0..<LookupFilter.ways {
                let word: UInt64 = unsafe set[2 &* way].load(ordering: .relaxed)
                guard word & tagMask == tag else { continue }
                unsafe set[2 &* way].store(word &+ 1 << tagBits, ordering: .relaxed)
                unsafe set[2 &* way &+ 1].store(UInt64(truncatingIfNeeded: now), ordering: .relaxed)
                return true
            }
            return false
        }

        /// Counts a lookup for which `countRepeated` has returned false. The query must be well formed.
        @inline(__always)
        func countNew(
            _ query: UnsafeRawPointer, _ parsed: ParsedQuery, nameHash: UInt64, client: IPAddress,
            response: UnsafeRawBufferPointer, now: Int64
        ) {
            let (first, tag): (Int, UInt64) = unsafe position(nameHash, client, response, now: now)
            unsafe filter._withUnsafeGuaranteedRef {
                unsafe $0.report(
                    query, parsed, from: client, response: response, first: first, Counter(word: tag, time: now))
            }
        }

        /// Returns the first slot that a lookup can have, and its tag.
        @inline(__always)
        private func position(_ nameHash: UInt64, _ client: IPAddress, _ response: UnsafeRawBufferPointer, now: Int64)
            -> (first: Int, tag: UInt64)
        {
            let outcome: UInt16 = unsafe LookupFilter.rawFlags(of: response) & LookupFilter.outcomeMask.bigEndian
            let hash: UInt64 = LookupFilter.mix(nameHash &+ client.high, client.low ^ seed ^ UInt64(outcome) << 48)
            // The tag changes every 65 s, at another moment for each pair. That repeats the report, so the reader
            // notices if the name has got another meaning, and restores a row that it has evicted.
            return (
                Int(truncatingIfNeeded: hash) & setMask, (hash >> 8 &+ UInt64(truncatingIfNeeded: now)) >> 16 & tagMask
            )
        }
    }
}

/// Creates the filter of one thread.
package typealias LookupFilterFactory = @Sendable () -> LookupFilter

private var tagBits: UInt64 { 40 }
private var tagMask: UInt64 { 1 << tagBits - 1 }
