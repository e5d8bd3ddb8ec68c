import EtcdAPI
import Foundation
import GRPC
import HTTPServer
import Logging
import NIOCore
import RegistryStore
import SwiftProtobuf
import Testing

@testable import EtcdStore

/// An etcd port that proxies to a cluster, and the store that mirrors that cluster.
final class ProxyFixture: Sendable {
    let fixture: StoreFixture
    let handler: EtcdHTTPHandler
    let server: EtcdServer
    private let task: Task<Void, any Error>
    /// Expires directories, as the server does.
    private let directories: Task<Void, Never>
    private let fullKeyspace: Task<Void, Never>

    init(
        _ endpoints: [EtcdStoreConfiguration.Endpoint], credentials: EtcdStoreConfiguration.Credentials? = nil,
        wideKeysMax: Int = 10_000, wideIdleMilliseconds: Int64 = 600_000,
        adjust: @escaping @Sendable (inout EtcdStoreConfiguration) -> Void = { _ in }
    ) async throws {
        fixture = try StoreFixture(endpoints, credentials: credentials) {
            $0.keyMappings = Keyspace.keyMappings(below: $0.prefix)
            adjust(&$0)
        }
        let store = fixture.store
        let keyspace = Keyspace(registry: fixture.registry, writer: store, numbers: .clusters)
        directories = Task {
            while (try? await Task.sleep(for: .milliseconds(20))) != nil {
                _ = await keyspace.expireDirectories(through: store)
            }
        }
        let registry = fixture.registry
        let fullKeyspace = FullKeyspace(
            besides: Array(StoreFixture.prefix.utf8), clock: .system, idleMilliseconds: wideIdleMilliseconds,
            revision: { registry.revision }
        ) {
            var configuration = EtcdStoreConfiguration(endpoints: endpoints, prefix: Array("/".utf8))
            configuration.keyMappings = FullKeyspace.keyMappings(besides: Array(StoreFixture.prefix.utf8))
            configuration.maxKeys = wideKeysMax
            configuration.proxiesCalls = false
            adjust(&configuration)
            var limits = RegistryLimits()
            limits.maxEntries = wideKeysMax
            let copy = Registry(layout: registry.layout, node: "n", origin: 2, limits: limits, isMirror: true)
            var logger = Logger(label: "wide")
            logger.logLevel = .critical
            let store = EtcdStore(configuration, registry: copy, logger: logger)
            return FullKeyspace.Source(
                keyspace: Keyspace(
                    registry: copy, writer: store, externallyExpiredPrefix: Array(StoreFixture.prefix.utf8),
                    numbers: .clusters),
                writer: store,
                run: { await store.run() }, hasContent: { store.status.hasContent },
                isOverLimit: { store.isOverLimit },
                show: { _ = await store.waitForRevision($0, milliseconds: 1_000) })
        }
        self.fullKeyspace = Task { await fullKeyspace.run() }
        handler = EtcdHTTPHandler(keyspace: keyspace, proxy: fixture.store.proxyRoutes, fullKeyspace: fullKeyspace)
        let server = try await EtcdServer.bind(
            configuration: EtcdServerConfiguration(addresses: [.init(host: "127.0.0.1", port: 0)]), handler: handler,
            routes: handler.routes)
        self.server = server
        task = Task { try await server.run() }
    }

    deinit {
        task.cancel()
        directories.cancel()
        fullKeyspace.cancel()
    }

    func stop() async {
        directories.cancel()
        await directories.value
        fullKeyspace.cancel()
        await fullKeyspace.value
        task.cancel()
        _ = await task.result
        await fixture.stop()
    }

    /// A gRPC client of the port.
    func client(_ change: (inout GRPCClientConfiguration) -> Void = { _ in }) async throws -> GRPCClient {
        var configuration = GRPCClientConfiguration()
        // Allow for a heavily loaded machine.
        configuration.connectTimeout = .seconds(20)
        change(&configuration)
        return try await GRPCClient.connect(
            host: "127.0.0.1", port: server.addresses[0].port, configuration: configuration)
    }

    struct Answer {
        let status: Int
        let fields: HTTPFields
        let text: String

        /// Returns the JSON field at a path in the response.
        func value(_ path: String...) -> String? {
            var value: Any? = try? JSONSerialization.jsonObject(with: Data(text.utf8))
            for name in path { value = (value as? [String: Any])?[name] }
            return value.map { "\($0)" }
        }
    }

    /// Sends an HTTP request. For `/v2` paths the body is a form.
    func http(_ method: RequestMethod, _ path: String, _ body: String = "") async throws -> Answer {
        let reply = await begin(method, path, body)
        var text = ""
        switch reply.body {
        case .bytes(let bytes): text = String(decoding: bytes, as: UTF8.self)
        case .events(let events): while let line = await events.next() { text += String(decoding: line, as: UTF8.self) }
        }
        return Answer(status: reply.status.code, fields: reply.headers, text: text)
    }

    /// Like `http`, but does not wait for events.
    func begin(_ method: RequestMethod, _ path: String, _ body: String = "") async -> EtcdReply {
        var call = HTTPCall(method: method, target: path, body: Array(body.utf8))
        if path.hasPrefix("/v2") { call.headers[.contentType] = "application/x-www-form-urlencoded" }
        return await handler.reply(to: call)
    }
}

extension GRPCClient {
    func call<Answer: Message>(
        _ path: String, _ request: some Message, as type: Answer.Type = Answer.self,
        metadata: [(String, String)] = [], timeout: Duration = .seconds(10)
    ) async throws -> Answer {
        let bytes = try await unary(
            "/etcdserverpb.\(path)", ClusterConnection.bytes(of: request), metadata: metadata, timeout: timeout)
        return try ClusterConnection.message(in: bytes)
    }

    /// Makes a call that is expected to fail, and returns its status.
    func failure(_ path: String, _ request: some Message, timeout: Duration = .seconds(10)) async throws -> GRPCStatus {
        do {
            _ = try await unary("/etcdserverpb.\(path)", ClusterConnection.bytes(of: request), timeout: timeout)
        } catch {
            return error
        }
        Issue.record("\(path) was answered")
        return .ok
    }
}
