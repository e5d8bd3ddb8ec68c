import Basics
import DNSClient
import DNSServer
import NIOCore
import RegistryStore
import Synchronization

/// Passes upstream queries and their responses to the query taps.
final class ForwarderTap: Sendable {
    /// Locked because upstream queries run concurrently. The hot path never takes this lock.
    private let rings: Mutex<[any QueryRecorder]>

    /// Returns nil if there are no taps.
    init?(_ taps: [QueryRecorderFactory]) {
        guard !taps.isEmpty else { return nil }
        rings = Mutex(taps.map { $0() })
    }

    /// Records that a query is being sent.
    ///
    /// - Returns: A closure to call with the response, or with an empty array if there is none.
    func recordQuery(
        _ query: [UInt8], _ server: SocketAddress?, _ transport: DNSTransport
    ) -> @Sendable (_ answer: [UInt8]) -> Void {
        let queryTime = SystemTime.unixNanoseconds()
        return { answer in
            let metadata = QueryMetadata(
                endpoints: MessageEndpoints(client: nil, server: server), isTCP: transport == .tcp, isForwarded: true,
                queryTime: queryTime, answeredAt: SystemTime.unixNanoseconds())
            self.rings.withLock { for ring in $0 { ring.record(metadata, query, answer, now: 0) } }
        }
    }
}
