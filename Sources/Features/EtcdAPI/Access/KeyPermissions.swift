import EtcdMessages
import GRPC
import NIOCore
import RegistryStore

/// Restricts a user to key prefixes. Every key that a call reads or writes must start with one of the prefixes and must
/// not belong to another tenant.
struct KeyPermissions: Sendable {
    let prefixes: [[UInt8]]
    /// The range that holds other tenants' keys, or nil if the served keys include none.
    let otherTenantsKeys: KeyRange?
    /// Used to look up the keys attached to a lease. Nil if an external cluster holds the leases.
    let context: V3Context?

    /// Whether `prefixes` allow a v2 path. The prefix `/a/` also allows the directory `/a` itself.
    static func allows(_ prefixes: [[UInt8]], path: ArraySlice<UInt8>) -> Bool {
        prefixes.contains { (path + [UInt8(ascii: "/")]).starts(with: $0) }
    }

    private func allows(_ key: [UInt8]) -> Bool {
        prefixes.contains { key.starts(with: $0) } && otherTenantsKeys?.contains(key) != true
    }

    /// Whether the whole range is allowed.
    ///
    /// - Parameter end: etcd's `range_end`: empty for a single key, a zero byte for all keys from `key` on.
    private func allows(_ key: some Sequence<UInt8>, _ end: some Sequence<UInt8>) -> Bool {
        let (key, end) = (Array(key), Array(end))
        if end.isEmpty { return allows(key) }
        guard otherTenantsKeys?.common(with: KeyRange(lower: key, upper: end == [0] ? nil : end)) == nil else {
            return false
        }
        return prefixes.contains { prefix in
            guard key.starts(with: prefix) else { return false }
            guard let upper = KeyRange(prefix: prefix).upper else { return true }
            return end != [0] && !upper.lexicographicallyPrecedes(end)
        }
    }

    // MARK: Calls

    /// The KV service rejects transactions that are nested more deeply too.
    static let maxDepth: Int = 16

    /// The streaming methods that `check` can authorize, one request at a time.
    static let streamingMethods: Set<Substring> = ["RangeStream", "Watch", "LeaseKeepAlive"]

    /// Throws `permissionDenied` unless the request is known to stay within the prefixes.
    func check(_ method: Substring, _ request: ByteBuffer) throws(GRPCStatus) {
        guard try allows(method, request) else { throw .permissionDenied }
    }

    private func allows(_ method: Substring, _ request: ByteBuffer) throws(GRPCStatus) -> Bool {
        switch method {
        case "Range", "RangeStream": return allows(try Messages.read(request) as EtcdRangeRequest)
        case "Put": return allows((try Messages.read(request) as EtcdPutRequest).key, [])
        case "DeleteRange": return allows(try Messages.read(request) as EtcdDeleteRangeRequest)
        case "Txn": return allows(try Messages.read(request) as EtcdTxnRequest, depth: 0)
        case "Watch":
            let watch: EtcdWatchRequest = try Messages.read(request)
            guard case .createRequest(let creation)? = watch.requestUnion else { return true }
            return allows(creation)
        // Any caller that knows a lease ID may renew the lease.
        case "LeaseGrant", "LeaseKeepAlive", "MemberList": return true
        case "LeaseRevoke":
            let lease = (try Messages.read(request) as EtcdLeaseRevokeRequest).id
            return context?.keys(ofLease: lease).allSatisfy(allows) ?? false
        case "LeaseTimeToLive": return !(try Messages.read(request) as EtcdLeaseTimeToLiveRequest).keys
        default: return false
        }
    }

    private func allows(_ request: EtcdRangeRequest) -> Bool { allows(request.key, request.rangeEnd) }
    private func allows(_ request: EtcdDeleteRangeRequest) -> Bool { allows(request.key, request.rangeEnd) }
    private func allows(_ request: EtcdWatchCreateRequest) -> Bool { allows(request.key, request.rangeEnd) }

    private func allows(_ request: EtcdTxnRequest, depth: Int) -> Bool {
        guard depth < Self.maxDepth else { return false }
        return request.compare.allSatisfy { allows($0.key, $0.rangeEnd) }
            && (request.success + request.failure).allSatisfy { operation in
                switch operation.request {
                case .requestRange(let range)?: allows(range)
                case .requestPut(let put)?: allows(put.key, [])
                case .requestDeleteRange(let range)?: allows(range)
                case .requestTxn(let inner)?: allows(inner, depth: depth + 1)
                case nil: true
                }
            }
    }
}

/// A streaming call that fails if one of its requests is not allowed.
final class AuthorizedStream: GRPCStreamHandler {
    private let inner: any GRPCStreamHandler
    private let stream: any GRPCServerStream
    private let check: (ByteBuffer) throws(GRPCStatus) -> Void

    init(
        _ inner: any GRPCStreamHandler, on stream: any GRPCServerStream,
        check: @escaping (ByteBuffer) throws(GRPCStatus) -> Void
    ) {
        self.inner = inner
        self.stream = stream
        self.check = check
    }

    func received(_ message: ByteBuffer) {
        do throws(GRPCStatus) {
            try check(message)
        } catch {
            return stream.finish(error)
        }
        inner.received(message)
    }

    func endOfRequests() { inner.endOfRequests() }
    func becameWritable() { inner.becameWritable() }
    func closed() { inner.closed() }
}
