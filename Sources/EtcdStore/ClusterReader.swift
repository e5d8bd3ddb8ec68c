import EtcdMessages
import FoundationEssentials
package import GRPC

/// Reads a cluster past any copy, for what a node must know before it follows one.
package enum ClusterReader {
    /// For connecting, for the password and for the answer, each.
    private static let patience: Duration = .seconds(2)
    /// More members are not asked: one that answers will do.
    private static let membersMax = 9

    private static let pause: Duration = .milliseconds(200)

    /// The value of a key; nil when there is none. A cluster that refuses connections may be starting together with
    /// this node, and is asked for 2 s.
    ///
    /// - Throws: why no member answered.
    package static func value(
        of key: [UInt8], in configuration: EtcdStoreConfiguration
    ) async throws(GRPCStatus) -> [UInt8]? {
        let end = ContinuousClock.now + patience
        while true {
            do throws(GRPCStatus) {
                return try await askAll(for: key, configuration)
            } catch {
                guard error.code == .unavailable, ContinuousClock.now < end,
                    (try? await Task.sleep(for: pause)) != nil
                else { throw error }
            }
        }
    }

    private static func askAll(
        for key: [UInt8], _ configuration: EtcdStoreConfiguration
    ) async throws(GRPCStatus) -> [UInt8]? {
        let answer = await first(
            of: configuration.endpoints.shuffled().prefix(membersMax).map { endpoint in
                { await ask(endpoint, for: key, configuration) }
            })
        return try answer.get()
    }

    /// Asks all members at once and gives the first answer, else the last failure. One that is away costs no time: a
    /// connection that is being made cannot be called off, and is not waited for.
    static func first<Value: Sendable>(
        of members: [@Sendable () async -> Result<Value, GRPCStatus>]
    ) async -> Result<Value, GRPCStatus> {
        let (answers, found) = AsyncStream.makeStream(of: Result<Value, GRPCStatus>.self)
        let tasks = members.map { ask in Task { _ = found.yield(await ask()) } }
        defer { for task in tasks { task.cancel() } }
        var last = Result<Value, GRPCStatus>.failure(GRPCStatus(.unavailable, "no etcd endpoint is configured"))
        for await answer in answers.prefix(members.count) {
            last = answer
            if case .success = answer { break }
        }
        return last
    }

    private static func ask(
        _ endpoint: EtcdStoreConfiguration.Endpoint, for key: [UInt8], _ configuration: EtcdStoreConfiguration
    ) async -> Result<[UInt8]?, GRPCStatus> {
        var configuration = configuration
        configuration.client.connectTimeout = patience
        configuration.writeDeadline = patience
        let connection = ClusterConnection(configuration)
        let answer: Result<[UInt8]?, GRPCStatus>
        do throws(GRPCStatus) {
            try await connection.connect(to: endpoint)
            var request = EtcdRangeRequest()
            request.key = Data(key)
            let found: EtcdRangeResponse = try await connection.call(
                "/etcdserverpb.KV/Range", request, timeout: patience)
            answer = .success(found.kvs.first.map { Array($0.value) })
        } catch {
            answer = .failure(error)
        }
        await connection.release("the key was read")?.close()
        return answer
    }
}
