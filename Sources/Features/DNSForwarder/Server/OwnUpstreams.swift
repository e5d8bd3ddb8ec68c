import DNSClient
import DNSWire
import NIOCore
import Synchronization

/// Decides which upstreams are this server itself.
///
/// A wildcard listener receives all of 127.0.0.0/8, unless a NAT rule redirects an address, as container engines do
/// for their resolvers. Only a probe can show that.
final class OwnUpstreams: Sendable {
    private struct Verdict {
        var isOwn: Bool
        var remainingProbes: Int = 5
    }

    /// Assumed to be redirected until a probe comes back, so that a container's first queries do not fail.
    private static let dockerResolver: String = "127.0.0.11"

    /// Has only the doubtful addresses among the current upstreams.
    private let verdicts: Mutex<[SocketAddress: Verdict]> = Mutex([:])

    /// Returns the upstreams that lead to `listeners`, as far as that is known.
    func select(from upstreams: Set<SocketAddress>, listeners: [SocketAddress]) -> Set<SocketAddress> {
        let matching: Set<SocketAddress> = upstreams.subtracting(
            Forwarder.excluding(Array(upstreams), listeners: listeners))
        let doubtful: Set<SocketAddress> = matching.subtracting(listeners).filter {
            $0.ipAddress?.hasPrefix("127.") == true && $0.ipAddress != "127.0.0.1"
        }
        return verdicts.withLock { verdicts in
            verdicts = verdicts.filter { doubtful.contains($0.key) }
            for address in doubtful where verdicts[address] == nil {
                verdicts[address] = Verdict(isOwn: address.ipAddress != Self.dockerResolver)
            }
            return matching.filter { verdicts[$0]?.isOwn ?? true }
        }
    }

    /// Probes the addresses that are still in doubt.
    func verify(with probes: LoopProbes) async {
        for (address, verdict) in verdicts.withLock({ $0 }) where verdict.remainingProbes > 0 {
            guard let name = LoopProbes.randomName(below: .root) else { continue }
            var server = NameServer(address)
            server.attempts = 1
            probes.begin(name)
            let rcode: RCODE? = try? await server.query(Question(name: name, type: .txt), over: .udp).message.rcode
            let cameBack: Bool = probes.end(name) != nil
            // A resolver that is down says nothing about the address, however long that lasts.
            guard cameBack || rcode != nil else { continue }
            // This server refuses a probe without noticing it if forwarding is off.
            let isConclusive: Bool = cameBack || rcode != .refused
            verdicts.withLock {
                if isConclusive { $0[address]?.isOwn = cameBack }
                $0[address]?.remainingProbes = isConclusive ? 0 : verdict.remainingProbes - 1
            }
        }
    }
}
