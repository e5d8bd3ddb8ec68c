import EtcdMessages
import FoundationEssentials
package import GRPC

/// Reads keys directly from the etcd cluster, for settings that a node needs before it starts mirroring.
package enum ClusterReader {
    /// The timeout for each step: connecting, authenticating and reading.
    private static let timeout: Duration = .seconds(2)
    /// The maximum number of members to query. One response is enough.
    private static let maxMembers = 9

    private static let pause: Duration = .milliseconds(200)

    /// Returns a key's value, or nil if it does not exist. Retries for 2 seconds if connections are refused, because
    /// the cluster may be starting along with this node.
    ///
    /// - Throws: The last error if no member responded.
    package static func value(
        of key: [UInt8], in configuration: EtcdStoreConfiguration
    ) async throws(GRPCStatus) -> [UInt8]? {
        let end = ContinuousClock.now + timeout
        while true {
            do throws(GRPCStatus) {
                return try await queryAll(for: key, configuration)
            } catch {
                guard error.code == .unavailable, ContinuousClock.now < end,
                    (try? await Task.sleep(for: pause)) != nil
                else { throw error }
            }
        }
    }

    private static func queryAll(
        for key: [UInt8], _ configuration: EtcdStoreConfiguration
    ) async throws(GRPCStatus) -> [UInt8]? {
        let response = await first(
            of: configuration.endpoints.shuffled().prefix(maxMembers).map { endpoint in
                { await query(endpoint, for: key, configuration) }
            })
        return try response.get()
    }

    /// Queries all members concurrently and returns the first success, or else the last failure. It does not wait for
    /// unreachable members, whose connection attempts cannot be cancelled.
    static func first<Value: Sendable>(
        of members: [@Sendable () async -> Result<Value, GRPCStatus>]
    ) async -> Result<Value, GRPCStatus> {
        let (answers, found) = AsyncStream.makeStream(of: Result<Value, GRPCStatus>.self)
        let tasks = members.map { query in Task { _ = found.yield(await query()) } }
        defer { for task in tasks { task.cancel() } }
        var last = Result<Value, GRPCStatus>.failure(GRPCStatus(.unavailable, "no etcd endpoint is configured"))
        for await response in answers.prefix(members.count) {
            last = response
            if case .success = response { break }
        }
        return last
    }

    private static func query(
        _ endpoint: EtcdStoreConfiguration.Endpoint, for key: [UInt8], _ configuration: EtcdStoreConfiguration
    ) async -> Result<[UInt8]?, GRPCStatus> {
        var configuration = configuration
        configuration.client.connectTimeout = timeout
        configuration.writeDeadline = timeout
        let connection = ClusterConnection(configuration)
        let response: Result<[UInt8]?, GRPCStatus>
        do throws(GRPCStatus) {
            try await connection.connect(to: endpoint)
            var request = EtcdRangeRequest()
            request.key = Data(key)
            let found: EtcdRangeResponse = try await connection.call(
                "/etcdserverpb.KV/Range", request, timeout: timeout)
            response = .success(found.kvs.first.map { Array($0.value) })
        } catch {
            response = .failure(error)
        }
        await connection.release("the key was read")?.close()
        return response
    }
}
