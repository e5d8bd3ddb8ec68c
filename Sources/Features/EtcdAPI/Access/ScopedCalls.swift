import APISupport
import EtcdMessages
import FoundationEssentials
import GRPC
import NIOCore
import RegistryStore
import SwiftProtobuf

/// Applies a scope to v3 calls: it checks each request, and filters the values in each response.
struct ScopedCalls: Sendable {
    let access: ScopedAccess
    /// Nil if an external cluster holds the leases.
    let context: V3Context?
    let grantees: LeaseGrantees
    /// The range that holds other tenants' keys, or nil if the served keys include none.
    var otherTenantsKeys: KeyRange?

    /// The KV service rejects transactions that are nested more deeply too.
    private static let maxDepth: Int = 16

    private var isUser: Bool { access.scope.isUser }
    /// Whether the caller may use only the methods whose requests name every key that they touch.
    private var isLimitedToKeys: Bool { isUser || otherTenantsKeys != nil }

    // MARK: Requests

    /// Throws `permissionDenied` if the caller cannot use a streaming method, whatever its requests.
    func checkStream(_ method: Substring) throws(GRPCStatus) {
        if isLimitedToKeys, !["RangeStream", "Watch", "LeaseKeepAlive"].contains(method) { throw .permissionDenied }
    }

    /// Throws `permissionDenied` unless the request is known to stay within the scope.
    func check(_ method: Substring, _ request: ByteBuffer) throws(GRPCStatus) {
        let isAllowedMethod: Bool = if isLimitedToKeys { try namesItsKeys(method, request) } else { true }
        // The denial of a token names the right that it lacks, so it comes first.
        if isAllowedMethod || !isUser { try checkScope(method, request) }
        guard isAllowedMethod else { throw .permissionDenied }
    }

    private func checkScope(_ method: Substring, _ request: ByteBuffer) throws(GRPCStatus) {
        func check<Request: Message>(_ body: (Request) throws(RegistryError) -> Void) throws(GRPCStatus) {
            let message: Request = try Messages.read(request)
            do throws(RegistryError) { try body(message) } catch { throw Self.status(of: error) }
        }
        switch method {
        case "Range": try check(checkRange)
        // Its responses are not filtered.
        case "RangeStream" where isUser: try check(checkRange)
        case "Put": try check(checkPut)
        case "DeleteRange": try check(checkDelete)
        case "Txn": try check { (txn: EtcdTxnRequest) throws(RegistryError) in try checkTxn(txn, depth: 0) }
        case "Watch": try check(checkWatch)
        case "LeaseGrant":
            try check { (call: EtcdLeaseGrantRequest) throws(RegistryError) in
                try access.checkIsWritable()
                if context == nil { try checkLease(call.id) }
            }
        case "LeaseKeepAlive":
            try check { (call: EtcdLeaseKeepAliveRequest) throws(RegistryError) in try checkLease(call.id) }
        case "LeaseRevoke":
            try check { (call: EtcdLeaseRevokeRequest) throws(RegistryError) in try checkLease(call.id) }
        case "LeaseTimeToLive":
            try check { (call: EtcdLeaseTimeToLiveRequest) throws(RegistryError) in
                if call.keys { try checkOwns(lease: call.id) }
            }
        case "Lock":
            try check { (call: EtcdLockRequest) throws(RegistryError) in try checkQueue(call.name, call.lease) }
        case "Campaign":
            try check { (call: EtcdCampaignRequest) throws(RegistryError) in try checkQueue(call.name, call.lease) }
        case "Unlock": try check { (call: EtcdKeyRequest) throws(RegistryError) in try checkQueue(call.key, 0) }
        case "Proclaim", "Resign":
            try check { (call: EtcdProclaimRequest) throws(RegistryError) in
                try checkQueue(call.leader.key, call.leader.lease)
                try access.checkWrite(key: Array(call.leader.key))
            }
        case "Leader", "Observe":
            try check { (call: EtcdLeaderRequest) throws(RegistryError) in
                try checkPlain(KeyRange(prefix: Array(call.name) + [UInt8(ascii: "/")]))
            }
        case "MemberList": break
        default: throw GRPCStatus(RegistryError.needsUnscopedToken("the method \(method)"))
        }
    }

    private static func status(of error: RegistryError) -> GRPCStatus {
        error == .outsidePrefixes ? .permissionDenied : GRPCStatus(error)
    }

    private func namesItsKeys(_ method: Substring, _ request: ByteBuffer) throws(GRPCStatus) -> Bool {
        switch method {
        case "Range", "RangeStream", "Put", "DeleteRange", "Txn", "Watch", "LeaseGrant", "LeaseKeepAlive", "MemberList":
            return true
        case "LeaseRevoke":
            let lease: Int64 = (try Messages.read(request) as EtcdLeaseRevokeRequest).id
            return context?.keys(ofLease: lease).allSatisfy(access.scope.includes(key:)) ?? needsRemoteLeaseKeys
        case "LeaseTimeToLive": return !(try Messages.read(request) as EtcdLeaseTimeToLiveRequest).keys
        default: return false
        }
    }

    /// Returns the range of a request's `key` and `range_end`. Throws if it reaches another tenant's keys.
    private func keys(_ key: Data, _ end: Data = Data()) throws(RegistryError) -> KeyRange {
        let range = KeyRange(key: Array(key), end: Array(end))
        guard otherTenantsKeys?.common(with: range) == nil else { throw .outsidePrefixes }
        return range
    }

    private func checkRange(_ request: EtcdRangeRequest) throws(RegistryError) {
        let range = try keys(request.key, request.rangeEnd)
        // `etcdctl endpoint health` reads this key, and accepts only etcd's own denial.
        if request.key.elementsEqual("health".utf8), !access.scope.includes(key: range.lower) { throw .outsidePrefixes }
        try access.checkRead(range)
        if request.sortTarget == .value { try checkIsNotFiltered(range) }
    }

    private func checkPut(_ request: EtcdPutRequest) throws(RegistryError) {
        try access.checkWrite(key: keys(request.key).lower, value: request.ignoreValue ? nil : Array(request.value))
        try checkLease(request.lease)
    }

    private func checkDelete(_ request: EtcdDeleteRangeRequest) throws(RegistryError) {
        try access.checkWrite(keys(request.key, request.rangeEnd))
    }

    private func checkWatch(_ request: EtcdWatchRequest) throws(RegistryError) {
        guard case .createRequest(let watch)? = request.requestUnion else { return }
        try access.checkRead(keys(watch.key, watch.rangeEnd))
    }

    private func checkTxn(_ request: EtcdTxnRequest, depth: Int) throws(RegistryError) {
        guard depth < Self.maxDepth else {
            throw isUser ? .outsidePrefixes : .needsUnscopedToken("a transaction that is nested so deeply")
        }
        for compare in request.compare {
            let range = try keys(compare.key, compare.rangeEnd)
            try access.checkRead(range)
            if compare.target == .value { try checkIsNotFiltered(range) }
        }
        for operation in request.success + request.failure {
            switch operation.request {
            case .requestRange(let range)?: try checkRange(range)
            case .requestPut(let put)?: try checkPut(put)
            case .requestDeleteRange(let range)?: try checkDelete(range)
            case .requestTxn(let inner)?: try checkTxn(inner, depth: depth + 1)
            case nil: break
            }
        }
    }

    /// Comparing or sorting values would reveal, byte by byte, what responses omit.
    private func checkIsNotFiltered(_ range: KeyRange) throws(RegistryError) {
        if range.common(with: access.serviceKeys) != nil { try access.checkWrite(range) }
    }

    /// Checks a lock or an election, whose keys are `name/LEASE`.
    private func checkQueue(_ name: Data, _ lease: Int64) throws(RegistryError) {
        try access.checkIsWritable()
        try checkPlain(KeyRange(prefix: Array(name) + [UInt8(ascii: "/")]))
        try checkLease(lease)
    }

    private func checkPlain(_ range: KeyRange) throws(RegistryError) {
        guard range.common(with: access.serviceKeys) == nil else { throw .needsUnscopedToken("a lock on SkyDNS keys") }
        try access.checkRead(range)
    }

    // MARK: Leases

    /// The registry does not know all keys of a lease in an external cluster. There, a token may use only the leases
    /// that were granted to its scope, whose IDs start with this hash of it.
    private var leaseIDPrefix: Int64 { Int64(access.scope.fingerprint >> (Self.randomBits + 1)) | 1 }

    private static let randomBits: Int = 39

    /// Checks a write that uses a lease. With Redis, the store rejects all of them, and its error explains why.
    private func checkLease(_ number: Int64) throws(RegistryError) {
        if context?.keyspace.writer?.takesSingleWrites != true { try checkOwns(lease: number) }
    }

    private func checkOwns(lease number: Int64) throws(RegistryError) {
        guard number != 0 else { return }
        guard !isUser else { return try checkUser(lease: number) }
        guard context != nil || number >> Self.randomBits == leaseIDPrefix else {
            throw .needsUnscopedToken("with --store etcd, a lease ID that was not generated for this scope")
        }
        let lease: LeaseID = context?.leaseID(number) ?? LeaseID(number)
        try access.check(lease: lease)
        if let context { try grantees.check(number, in: context, for: access) }
    }

    /// A user may use any lease whose ID it knows, but that of a scoped token only if it covers the token's keys.
    private func checkUser(lease number: Int64) throws(RegistryError) {
        guard let context, grantees.isOfScopedToken(number, in: context) else { return }
        let keys: [[UInt8]] = context.keys(ofLease: number)
        guard !keys.isEmpty, keys.allSatisfy(access.scope.includes(key:)) else { throw .outsidePrefixes }
    }

    /// Whether `LeaseRevoke` must also pass `checkRevoke(of:)`, because only the external cluster knows the keys.
    var needsRemoteLeaseKeys: Bool { context == nil && otherTenantsKeys != nil }

    /// Throws unless the caller may delete all keys of a lease in an external cluster.
    func checkRevoke(of lease: EtcdLeaseTimeToLiveResponse) throws(GRPCStatus) {
        guard lease.grantedTtl > 0 else { throw .leaseNotFound }
        // A node may have just granted an empty lease for another tenant's key.
        guard !lease.keys.isEmpty || lease.id >> Self.randomBits == leaseIDPrefix else { throw .permissionDenied }
        do throws(RegistryError) {
            for key in lease.keys { try access.checkWrite(keys(key)) }
        } catch {
            throw Self.status(of: error)
        }
    }

    /// Returns the request to pass on, which differs only in the ID of a new lease in an external cluster.
    func forwarded(_ request: ByteBuffer, of method: Substring) throws(GRPCStatus) -> ByteBuffer {
        guard context == nil, method == "LeaseGrant" else { return request }
        var grant: EtcdLeaseGrantRequest = try Messages.read(request)
        if grant.id == 0 { grant.id = leaseIDPrefix << Self.randomBits | .random(in: 0..<(1 << Self.randomBits)) }
        return try Messages.write(grant)
    }

    // MARK: Responses

    /// Returns a response without what the token may not see. Only reads need this: a write returns the token's keys.
    func filtered(_ response: ByteBuffer, of method: Substring) throws(GRPCStatus) -> ByteBuffer {
        func edit<Response: Message>(_ body: (inout Response) -> Void) throws(GRPCStatus) -> ByteBuffer {
            var message: Response = try Messages.read(response)
            body(&message)
            return try Messages.write(message)
        }
        guard !isUser else { return response }
        switch method {
        case "Range": return try edit(filterRange)
        case "Txn": return try edit(filterTxn)
        case "Watch": return try edit(filterWatch)
        default: return response
        }
    }

    private func filter(_ pair: inout EtcdKeyValue) {
        if !pair.value.isEmpty { pair.value = Data(access.visible(Array(pair.value), of: Array(pair.key))) }
    }

    private func filterRange(_ response: inout EtcdRangeResponse) {
        for index in response.kvs.indices { filter(&response.kvs[index]) }
    }

    private func filterTxn(_ response: inout EtcdTxnResponse) {
        for index in response.responses.indices {
            switch response.responses[index].response {
            case .responseRange?: filterRange(&response.responses[index].responseRange)
            case .responseTxn?: filterTxn(&response.responses[index].responseTxn)
            case .responsePut?, .responseDeleteRange?, nil: break
            }
        }
    }

    private func filterWatch(_ response: inout EtcdWatchResponse) {
        for index in response.events.indices {
            filter(&response.events[index].kv)
            if response.events[index].hasPrevKv { filter(&response.events[index].prevKv) }
        }
    }
}

/// A stream whose messages pass through `ScopedCalls.filtered`.
final class ScopedStream: GRPCServerStream {
    private let inner: any GRPCServerStream
    private let method: Substring
    private let calls: ScopedCalls

    init(_ inner: any GRPCServerStream, method: Substring, _ calls: ScopedCalls) {
        self.inner = inner
        self.method = method
        self.calls = calls
    }

    var eventLoop: any EventLoop { inner.eventLoop }
    var isWritable: Bool { inner.isWritable }

    func send(_ message: ByteBuffer) { send([message]) }

    func send(_ messages: [ByteBuffer]) {
        do throws(GRPCStatus) {
            inner.send(try messages.map { message throws(GRPCStatus) in try calls.filtered(message, of: method) })
        } catch {
            inner.finish(error)
        }
    }

    func flush() { inner.flush() }
    func finish(_ status: GRPCStatus) { inner.finish(status) }
}
