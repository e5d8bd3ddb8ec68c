import EtcdMessages
import GRPC
import NIOCore
import RegistryStore

/// Determines the revision that the mirror must reach before a proxied write is acknowledged, so that DNS answers
/// reflect the write. Writes outside the mirrored keys, or without an effect, do not wait.
struct ProxiedWrite {
    let keys: ClusterKeyMapping
    let registry: Registry

    /// Inspects a request before it is sent, and returns a function that extracts the revision to wait for from the
    /// response. Returns nil if the request does not write mirrored keys, or is malformed, which the cluster then
    /// rejects. Also announces the writes to the history.
    func begin(_ path: String, _ request: ByteBuffer) -> ((_ answer: ByteBuffer) -> Int64?)? {
        do throws(GRPCStatus) {
            switch path {
            case "/etcdserverpb.KV/Put":
                let put: EtcdPutRequest = try ClusterConnection.message(in: request)
                expect(put)
                return keys.range.contains(Array(put.key)) ? { Self.revision(in: $0) } : nil
            case "/etcdserverpb.KV/DeleteRange":
                let delete: EtcdDeleteRangeRequest = try ClusterConnection.message(in: request)
                expect(delete)
                return takes(delete) ? { Self.revision(in: $0) } : nil
            case "/etcdserverpb.KV/Txn":
                let txn: EtcdTxnRequest = try ClusterConnection.message(in: request)
                expect(txn)
                return writes(txn) ? { effect(of: txn, $0) } : nil
            case "/etcdserverpb.Lease/LeaseRevoke":
                let revoke: EtcdLeaseRevokeRequest = try ClusterConnection.message(in: request)
                registry.expect(registry.keys(of: LeaseID(revoke.id)).map { .delete($0) })
                return registry.hasLease(LeaseID(revoke.id)) ? { Self.revision(in: $0) } : nil
            default: return nil
            }
        } catch {
            return nil
        }
    }

    private func expect(_ put: EtcdPutRequest) {
        guard keys.range.contains(Array(put.key)) else { return }
        let (namespace, key) = keys.local(Array(put.key))
        registry.expect([.rawPut(EntryKey(namespace, key), value: Array(put.value))])
    }

    private func expect(_ delete: EtcdDeleteRangeRequest) {
        guard let range = KeyRange(key: Array(delete.key), end: Array(delete.rangeEnd)).common(with: keys.range)
        else { return }
        let found = registry.range(namespace: .default, lower: range.lower, upper: range.upper, limit: .max)
        registry.expect(found.entries.map { .delete($0) })
    }

    private func expect(_ txn: EtcdTxnRequest) {
        for operation in txn.success + txn.failure {
            switch operation.request {
            case .requestPut(let put): expect(put)
            case .requestDeleteRange(let delete): expect(delete)
            case .requestTxn(let txn): expect(txn)
            case .requestRange, nil: break
            }
        }
    }

    /// Whether a delete matches any key currently in the mirror.
    private func takes(_ delete: EtcdDeleteRangeRequest) -> Bool {
        let range = KeyRange(key: Array(delete.key), end: Array(delete.rangeEnd))
        guard !delete.rangeEnd.isEmpty else {
            let (namespace, key) = keys.local(range.lower)
            return registry.entry(namespace: namespace, key: key) != nil
        }
        return !range.isEmpty && keys.hasEntries(in: range, of: registry)
    }

    private func writes(_ txn: EtcdTxnRequest) -> Bool {
        (txn.success + txn.failure).contains { operation in
            switch operation.request {
            case .requestPut(let put): keys.range.contains(Array(put.key))
            case .requestDeleteRange(let delete): takes(delete)
            case .requestTxn(let txn): writes(txn)
            case .requestRange, nil: false
            }
        }
    }

    private func effect(of txn: EtcdTxnRequest, _ answer: ByteBuffer) -> Int64? {
        // The response must be decoded to learn which branch ran.
        guard let answer: EtcdTxnResponse = try? ClusterConnection.message(in: answer) else { return nil }
        return hasEffect(txn, answer) ? answer.header.revision : nil
    }

    private func hasEffect(_ txn: EtcdTxnRequest, _ answer: EtcdTxnResponse) -> Bool {
        zip(answer.succeeded ? txn.success : txn.failure, answer.responses).contains { operation, response in
            switch (operation.request, response.response) {
            case (.requestPut(let put), .responsePut): keys.range.contains(Array(put.key))
            case (.requestDeleteRange, .responseDeleteRange(let deletion)): deletion.deleted > 0
            case (.requestTxn(let txn), .responseTxn(let answer)): hasEffect(txn, answer)
            default: false
            }
        }
    }

    /// Returns the revision in the header of any response. The header is always field 1 and is encoded first.
    static func revision(in answer: ByteBuffer) -> Int64? {
        var answer = answer
        // 0x0A is the protobuf tag of field 1 with the length-delimited wire type.
        guard answer.readInteger(as: UInt8.self) == 0x0A, let length = answer.readVarint(),
            let header = answer.readSlice(length: Int(clamping: length))
        else { return nil }
        return try? ClusterConnection.message(in: header, as: EtcdResponseHeader.self).revision
    }
}

extension ByteBuffer {
    /// Reads a protobuf varint.
    fileprivate mutating func readVarint() -> UInt64? {
        var value: UInt64 = 0
        for shift in stride(from: UInt64(0), to: 64, by: 7) {
            guard let byte = readInteger(as: UInt8.self) else { return nil }
            value |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return value }
        }
        return nil
    }
}
