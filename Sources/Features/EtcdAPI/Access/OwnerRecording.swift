import APISupport
import EtcdMessages
import GRPC
import NIOCore
import RegistryStore

/// Records whose keys and leases a v3 call creates. It wraps the call, because an external cluster may be the one that
/// runs it.
struct OwnerRecording: Sendable {
    typealias Call = @Sendable (_ request: ByteBuffer) throws(GRPCStatus) -> GRPCResponse

    /// Any key space of the server. They share the registry and its writer.
    let keyspace: Keyspace
    let tenant: Namespace
    /// Nil for a credential without a scope.
    let scope: TokenScope?
    let grantees: LeaseGrantees
    /// Nil if an external cluster holds the leases.
    let context: V3Context?

    private var registry: Registry { keyspace.registry }

    /// Starts a unary call that has been authorized.
    func run(_ method: Substring, _ request: ByteBuffer, _ call: @escaping Call) throws(GRPCStatus) -> GRPCResponse {
        switch method {
        case "LeaseGrant": return try grant(request, call)
        case "Put" where scope != nil || registry.hasConfinedKeys(in: tenant):
            let keys: [[UInt8]] = [Array((try Messages.read(request) as EtcdPutRequest).key)]
            return try put(keys, request, call) { _ in keys }
        case "Txn" where scope != nil || registry.hasConfinedKeys(in: tenant):
            let txn: EtcdTxnRequest = try Messages.read(request)
            return try put(Self.keys(putBy: txn, nil), request, call) { response throws(GRPCStatus) in
                Self.keys(putBy: txn, try Messages.read(response) as EtcdTxnResponse)
            }
        default: return try call(request)
        }
    }

    private func grant(_ request: ByteBuffer, _ call: Call) throws(GRPCStatus) -> GRPCResponse {
        guard let context else { return try call(request) }
        var grant: EtcdLeaseGrantRequest = try Messages.read(request)
        while grant.id == 0 {
            let number: Int64 = LeaseSignature.makeNumber(for: scope, nodeTag: Int64(keyspace.numbers.tag))
            if registry.lease(context.leaseID(number)) == nil { grant.id = number }
        }
        let response: GRPCResponse = try call(Messages.write(grant))
        @Sendable func record(_ message: ByteBuffer) throws(GRPCStatus) {
            grantees.record(
                context.leaseID((try Messages.read(message) as EtcdLeaseGrantResponse).id), grantedTo: scope,
                in: registry)
        }
        switch response {
        case .now(let message), .after(let message, _):
            try record(message)
            return response
        case .later(let wait):
            return .later { () async throws(GRPCStatus) in
                let message: ByteBuffer = try await wait()
                try record(message)
                return message
            }
        }
    }

    /// Stores the records of confined keys before the call, and deletes outdated ones after it, so that a key is never
    /// without its record.
    ///
    /// - Parameter written: Returns the keys that the call did write, given its response.
    private func put(
        _ keys: [[UInt8]], _ request: ByteBuffer, _ call: @escaping Call,
        written: @escaping @Sendable (ByteBuffer) throws(GRPCStatus) -> [[UInt8]]
    ) throws(GRPCStatus) -> GRPCResponse {
        let changes: [(key: [UInt8], intent: Intent)] = Set(keys).compactMap { key in
            registry.confinement(ofKey: key, in: tenant, writtenWith: scope).map { (key, $0) }
        }
        guard !changes.isEmpty else { return try call(request) }
        return .later { () async throws(GRPCStatus) in
            var deletes: [(key: [UInt8], intent: Intent)] = []
            for change in changes {
                if case .delete = change.intent { deletes.append(change) } else { try await apply(change.intent) }
            }
            let response: ByteBuffer = try await call(request).bytes()
            guard !deletes.isEmpty else { return response }
            let keys = Set(try written(response))
            for change in deletes where keys.contains(change.key) { try await apply(change.intent) }
            try await context?.settle()
            return response
        }
    }

    private func apply(_ intent: Intent) async throws(GRPCStatus) {
        do throws(RegistryError) {
            try await (keyspace.writer ?? registry).apply([intent])
        } catch {
            throw GRPCStatus(error)
        }
    }

    /// Returns the keys that a transaction has put or, without its response, may put.
    private static func keys(putBy txn: EtcdTxnRequest, _ response: EtcdTxnResponse?) -> [[UInt8]] {
        let operations = response.map { $0.succeeded ? txn.success : txn.failure } ?? txn.success + txn.failure
        return operations.enumerated().flatMap { index, operation -> [[UInt8]] in
            switch operation.request {
            case .requestPut(let put)?: [Array(put.key)]
            case .requestTxn(let inner)?: keys(putBy: inner, response?.responses.dropFirst(index).first?.responseTxn)
            default: []
            }
        }
    }
}
