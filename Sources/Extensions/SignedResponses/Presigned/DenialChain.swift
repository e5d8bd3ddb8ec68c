import Cryptography
import DNSServer
import DNSWire

/// The NSEC or NSEC3 chain of a pre-signed zone, sorted so that the record for any name is found in O(log n).
struct DenialChain: Sendable {
    /// The hash parameters that start the RDATA of NSEC3 and NSEC3PARAM records (RFC 5155 §3.2).
    struct HashParameters: Equatable, Sendable {
        let iterations: Int
        let salt: [UInt8]

        /// Returns nil unless the algorithm is SHA-1, the only one that is defined.
        init?(_ rdata: [UInt8]) {
            guard rdata.count >= 5, rdata[0] == 1, rdata.count >= 5 + Int(rdata[4]) else { return nil }
            iterations = Int(rdata[2]) << 8 | Int(rdata[3])
            salt = Array(rdata[5..<5 + Int(rdata[4])])
        }

        /// Returns the first label of the NSEC3 owner for a lowercased name (RFC 5155 §5).
        func label(for name: [UInt8]) -> [UInt8] {
            let hash = (0...iterations).reduce(name) { input, _ in HashFunction.sha1.digest(input + salt) }
            return TreeName.folded(Array(Base32Text.encode(hash[...]).utf8))
        }
    }

    /// Nil for an NSEC chain.
    let hashParameters: HashParameters?
    private let links: [(key: [UInt8], owner: [UInt8])]

    var type: RRType { hashParameters == nil ? .nsec : .nsec3 }
    var isEmpty: Bool { links.isEmpty }

    /// Selects the chain that NSEC3PARAM announces (RFC 5155 §7.3), or else the NSEC chain, or else any NSEC3 chain.
    init(_ rrsets: [Zone.RRset], apex: [UInt8]) {
        let hashed = rrsets.filter { $0.type == .nsec3 && TreeName.parent(of: $0.owner.wire) == apex }
        func owners(_ parameters: HashParameters) -> [Zone.RRset] {
            hashed.filter { $0.rdata.contains { HashParameters($0) == parameters } }
        }
        let announced = (rrsets.first { $0.type == .nsec3param && $0.owner.wire == apex }?.rdata ?? [])
            .compactMap(HashParameters.init).first { !owners($0).isEmpty }
        let plain = announced == nil ? rrsets.filter { $0.type == .nsec } : []
        hashParameters = announced ?? (plain.isEmpty ? hashed.first?.rdata.first.flatMap(HashParameters.init) : nil)
        let keys =
            hashParameters.map { owners($0).map { (key: Self.firstLabel($0.owner.wire), owner: $0.owner.wire) } }
            ?? plain.map { (key: Self.canonicalKey($0.owner.wire), owner: $0.owner.wire) }
        links = keys.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }

    /// Returns the owner of the record that matches or covers a lowercased name. Nil if the chain is empty.
    func find(_ name: [UInt8]) -> (owner: [UInt8], isMatch: Bool)? {
        let key = hashParameters?.label(for: name) ?? Self.canonicalKey(name)
        var (low, high) = (0, links.count)
        while low < high {
            let middle = (low + high) / 2
            if key.lexicographicallyPrecedes(links[middle].key) { high = middle } else { low = middle + 1 }
        }
        // The last record also covers everything before the first.
        return (low > 0 ? links[low - 1] : links.last).map { ($0.owner, $0.key == key) }
    }

    private static func firstLabel(_ name: [UInt8]) -> [UInt8] { Array(name.dropFirst().prefix(Int(name[0]))) }

    /// Returns bytes that sort as the name does in canonical order (RFC 4034 §6.1): its labels from the root down, each
    /// ended by two zero bytes. A zero byte in a label is followed by 1.
    private static func canonicalKey(_ name: [UInt8]) -> [UInt8] {
        var key: [UInt8] = []
        key.reserveCapacity(name.count + 8)
        for label in TreeName.labels(of: name).reversed() {
            for byte in label {
                key.append(byte)
                if byte == 0 { key.append(1) }
            }
            key.append(0)
            key.append(0)
        }
        return key
    }
}
