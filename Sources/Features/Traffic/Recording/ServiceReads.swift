import APISupport
import DNSServer
import DNSWire
import HTTPServer
import RegistryStore
import Synchronization

/// Collects the HTTP requests that read a service, until the recorder takes them.
final class ServiceReads: ServiceReadObserver {
    struct Read: Hashable, Sendable {
        let service: String
        let isAlias: Bool
        let namespace: Namespace
        let caller: Caller
        let traits: CallerTraits
    }

    /// Ends a watch when it is released.
    private final class Watch: Sendable {
        let reads: ServiceReads
        let read: Read

        init(_ read: Read, of reads: ServiceReads) { (self.read, self.reads) = (read, reads) }
        deinit { reads.close(read) }
    }

    private struct State {
        var pending: [Read: Int] = [:]
        /// The limit on connections limits this too.
        var open: [Read: Int] = [:]
        var dropped: Int = 0
    }

    /// The most memory for one pending read.
    static let readBytes: Int = 640
    private static let maxNameBytes: Int = 255

    private let limit: Int
    private let state = Mutex(State())

    /// - Parameter limit: The number of different reads that can be pending.
    init(limit: Int) { self.limit = limit }

    func didRead(_ request: ServiceRead) {
        guard let read = Self.read(request) else { return }
        state.withLock { add(1, of: read, to: &$0) }
    }

    func open(_ request: ServiceRead) -> (any Sendable)? {
        guard let read = Self.read(request) else { return nil }
        state.withLock { $0.open[read, default: 0] += 1 }
        return Watch(read, of: self)
    }

    private func close(_ read: Read) {
        state.withLock { state in
            state.open[read] = state.open[read].flatMap { $0 > 1 ? $0 - 1 : nil }
            // The end of a watch is the last time that its client was seen.
            add(0, of: read, to: &state)
        }
    }

    private func add(_ count: Int, of read: Read, to state: inout State) {
        if let index = state.pending.index(forKey: read) {
            state.pending.values[index] += count
        } else if state.pending.count < limit {
            state.pending[read] = count
        } else {
            state.dropped += count
        }
    }

    /// Returns the number of requests of each kind since the last call.
    func take() -> [Read: Int] { state.withLock { exchange(&$0.pending, with: [:]) } }

    var watches: [Read] { state.withLock { Array($0.open.keys) } }

    /// The total number of requests that were not recorded, because too many were pending.
    var droppedCount: Int { state.withLock { $0.dropped } }

    /// Returns nil for the requests that regdns commands make in order to manage a service.
    private static func read(_ request: ServiceRead) -> Read? {
        let call: HTTPCall = request.call
        guard 1...maxNameBytes ~= request.service.utf8.count, call.headers[.userAgent]?.hasPrefix("regdns/") != true
        else { return nil }
        var (address, traits): (IPAddress, CallerTraits) = (IPAddress(call.origin.peerAddress), .http)
        if call.headers[.forwardedFor] != nil || call.headers[.forwarded] != nil {
            let forwarded: IPAddress = call.forwardedClient ?? .unspecified
            if forwarded == .unspecified { traits.insert(.hidesClients) } else { address = forwarded }
        }
        let subject: String? = request.subject.map { text in
            let limit: Int = CallerTable.Pair.maxSubjectBytes
            guard text.utf8.count > limit else { return text }
            return String(decoding: text.utf8.prefix(limit - 6), as: UTF8.self) + "…"
        }
        return Read(
            service: request.service, isAlias: request.isAlias, namespace: request.namespace,
            caller: Caller(address: address, subject: subject),
            traits: traits)
    }
}

extension HeaderName {
    fileprivate static let userAgent = HeaderName("User-Agent")
    fileprivate static let forwardedFor = HeaderName("X-Forwarded-For")
    fileprivate static let forwarded = HeaderName("Forwarded")
}
