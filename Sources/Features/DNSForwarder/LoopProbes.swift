import DNSServer
import DNSWire
import NIOCore
import Synchronization

/// The names of the loop probes in flight. A probe is a query for a random name that is sent to an upstream server. If
/// this server then receives a query for that name, the upstream leads back here.
///
/// Thread-safe. While no probe is in flight, `intercept` costs one atomic load.
final class LoopProbes: Sendable {
    private struct Probe {
        /// The lowercased name in wire format.
        let name: [UInt8]
        var returnedFrom: IPAddress?
    }

    private let isProbing = Atomic(false)
    private let probes = Mutex<[Probe]>([])

    /// Returns nil if the zone's name is too long.
    static func randomName(below zone: OwnerName) -> DomainName? {
        // Two labels, because many forwarders do not pass on single-label names.
        let labels: [String] = (0..<2).map { _ in String(UInt64.random(in: .min ... .max), radix: 36) }
        return try? DomainName(labels.joined(separator: ".") + "." + (zone.isRoot ? "" : zone.description))
    }

    /// Starts watching for `name`. The caller limits the number of probes, and calls `end` for each.
    func begin(_ name: DomainName) {
        probes.withLock { probes in
            probes.append(Probe(name: name.folded.wire))
            isProbing.store(true, ordering: .releasing)
        }
    }

    /// Stops watching for `name`. Returns the IP address of the client that sent it back, or nil if none did.
    func end(_ name: DomainName) -> String? {
        let wire = name.folded.wire
        let client: IPAddress? = probes.withLock { probes in
            guard let index = probes.firstIndex(where: { $0.name == wire }) else { return nil }
            isProbing.store(probes.count > 1, ordering: .releasing)
            return probes.remove(at: index).returnedFrom
        }
        return client.map {
            (try? SocketAddress(packedIPAddress: ByteBuffer(bytes: $0.octets), port: 0))?.ipAddress ?? ""
        }
    }

    /// Returns true if the message `query` is a probe that has come back. It must then not be forwarded again.
    func intercept(_ query: [UInt8], from client: IPAddress) -> Bool {
        guard isProbing.load(ordering: .acquiring) else { return false }
        // Resolvers may randomize the letter case. Length bytes are below 64, so lowercasing does not change them.
        let question = query.dropFirst(QueryParser.nameOffset).lazy.map { $0 &- 65 < 26 ? $0 | 0x20 : $0 }
        return probes.withLock { probes in
            guard let index = probes.firstIndex(where: { question.starts(with: $0.name) }) else { return false }
            if probes[index].returnedFrom == nil { probes[index].returnedFrom = client }
            return true
        }
    }
}
