import APISupport
import HTTPServer
import RegistryStore

extension Keyspace {
    /// Logs a rejected write if its key is below the SkyDNS prefix, where it would have registered an instance.
    func logRejection(of key: [UInt8], operation: String, reason: String, client: String? = nil) {
        guard key.starts(with: registry.layout.prefixBytes) else { return }
        shared.rejections?.record(
            operation: operation, subject: ("key", String(decoding: key, as: UTF8.self)), reason: reason, in: namespace,
            client: client)
    }

    /// Logs the error response to a v2 write. A missing key or a failed comparison is a result that clients expect.
    func logRejection(_ response: EtcdResponse, of call: HTTPCall, keysPath: [UInt8]) {
        guard response.status >= 400, response.status != 404, response.status != 412,
            call.method == .put || call.method == .post, let path = RequestTarget(call.target)?.cleanPath,
            path.starts(with: keysPath)
        else { return }
        let reason = String(decoding: response.body.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
        logRejection(
            of: Array(path.dropFirst(keysPath.count)), operation: "EtcdSet", reason: reason, client: call.origin.peer)
    }
}
