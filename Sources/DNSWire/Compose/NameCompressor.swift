import Basics

/// Compresses names by tracking where earlier names were written in the message.
///
/// Matching is case-insensitive (RFC 1035 §4.1.4, RFC 4343 §3): a hash finds a candidate, and comparing octets
/// confirms it. The table holds at most one entry for each label written below offset 16,384.
struct NameCompressor {
    /// The offset of the first occurrence of each name suffix, by hash.
    private var offsets: [UInt64: UInt16] = [:]
    /// The hashes in the order of their offsets, for rollback.
    private var written: [(hash: UInt64, offset: Int)] = []

    /// Whether a name may point only to one with the same letter case.
    var preservesCase = false

    /// The largest offset that fits in a 14-bit compression pointer.
    private static let maxOffset = 0x3fff

    /// Appends `name` to `message`. If `compress` is true, the longest suffix already in the message is replaced by a
    /// pointer. Either way, later names can point to the labels written.
    mutating func append(_ name: ArraySlice<UInt8>, compress: Bool, to message: inout [UInt8]) {
        var labelStarts: [Int] = []
        var at = name.startIndex
        while at < name.endIndex, name[at] != 0 {
            labelStarts.append(at)
            at += Int(name[at]) + 1
        }
        let hashes = Self.suffixHashes(name, labelStarts: labelStarts)
        for (index, start) in labelStarts.enumerated() {
            let hash = hashes[index]
            if let known = offsets[hash], matches(name[start...], at: Int(known), in: message) {
                if compress {
                    message.append(0xc0 | UInt8(truncatingIfNeeded: known >> 8))
                    message.append(UInt8(truncatingIfNeeded: known))
                    return
                }
            } else if message.count <= Self.maxOffset, offsets[hash] == nil {
                offsets[hash] = UInt16(truncatingIfNeeded: message.count)
                written.append((hash, message.count))
            }
            message.append(contentsOf: name[start...(start + Int(name[start]))])
        }
        message.append(0)
    }

    /// Forgets the names at or after offset `length`, because the message is being truncated there.
    mutating func rollBack(to length: Int) {
        while let last = written.last, last.offset >= length {
            offsets[last.hash] = nil
            written.removeLast()
        }
    }

    /// FNV-1a over each suffix in lower case, built from the last label to the first.
    private static func suffixHashes(_ name: ArraySlice<UInt8>, labelStarts: [Int]) -> [UInt64] {
        var hashes = [UInt64](repeating: 0, count: labelStarts.count)
        var hash = FNV1a()
        for (index, start) in labelStarts.enumerated().reversed() {
            for octet in name[start...(start + Int(name[start]))] { hash.add(folded(octet)) }
            hashes[index] = hash.value
        }
        return hashes
    }

    /// Returns whether the name at `offset` equals `suffix`. All pointers in `message` were written by this type.
    private func matches(_ suffix: ArraySlice<UInt8>, at offset: Int, in message: [UInt8]) -> Bool {
        var here = offset
        var left = suffix
        while here < message.count, let wanted = left.first {
            let octet = message[here]
            // The top two bits mark a compression pointer.
            if octet >= 0xc0 {
                guard here + 1 < message.count else { return false }
                let target = Int(octet & 0x3f) << 8 | Int(message[here + 1])
                guard target < here else { return false }
                here = target
                continue
            }
            guard octet == wanted else { return false }
            if octet == 0 { return true }
            let length = Int(octet) + 1
            guard here + length <= message.count, left.count >= length else { return false }
            for (a, b) in zip(message[here..<(here + length)], left.prefix(length))
            where preservesCase ? a != b : Self.folded(a) != Self.folded(b) {
                return false
            }
            here += length
            left = left.dropFirst(length)
        }
        return false
    }

    private static func folded(_ octet: UInt8) -> UInt8 { NameBytes.isUpper(octet) ? octet | 0x20 : octet }
}
