// The code of docs/guides/swift-client.md, which a test compares with the page. `scripts/elsewhere.sh` builds it in a
// package that depends on this one.
import DNSWire
import RegistryClient

#if ServiceLifecycle
    import Logging
    import ServiceLifecycle
    import UnixSignals
#endif

enum Tutorial {
    /// Registers a web server, finds it, and tells what it sees.
    static func run(server: String, log: @escaping @Sendable (String) -> Void) async throws {
        let client = try RegdnsClient(server)

        var instance = NewInstance("web", at: "http://10.0.0.7:8000")
        instance.tags = ["v1"]
        instance.metadata = ["zone": "a", "cores": 4]
        let registration = try await client.register(instance)

        for found in try await client.instances(of: "web") {
            log("\(found.id) is at \(found.endpoint), and resolves as \(found.names)")
        }

        try await registration.setStatus(.outOfService)  // still registered, but no longer resolves
        try await registration.setStatus(.up)

        try await client.withRegistration(NewInstance("worker", at: "10.0.0.7:9000")) { worker in
            log("\(worker.id) is registered until this closure returns")
        }

        let watching = Task { try await follow(client, log) }
        try await registration.deregister()
        try await watching.value

        var definition = ServiceDefinition(["owner": "team a"])
        definition.dockerHash = "team/web@sha256:1f"
        try await client.define("web", as: definition)
        log("web is \(try await client.definition(of: "web")?.dockerHash ?? "unknown")")
        try await client.undefine("web")
    }

    /// Follows a service until nobody offers it.
    static func follow(_ client: RegdnsClient, _ log: @Sendable (String) -> Void) async throws {
        var instances: [ServiceInstance] = []
        for try await change in client.changes(of: "web") {
            instances.apply(change)
            log("web has \(instances.filter(\.isUp).count) instances")
            if instances.isEmpty { break }
        }
    }

    /// What can go wrong.
    static func heartbeat(_ id: String, _ client: RegdnsClient) async -> String {
        do throws(RegdnsError) {
            try await client.renew(id)
            return "renewed"
        } catch {
            switch error.code {
            case .gone: return "register again"
            case .unreachable, .unauthorized: return "alert an operator: \(error)"
            default: return "\(error)"
            }
        }
    }

    /// A client of a cluster that wants tokens, with a certificate of its own authority.
    static func cluster(caBundle: String, token: String) throws -> RegdnsClient {
        var settings = RegdnsClient.Settings()
        settings.certificates = .init(authorities: caBundle)
        settings.onNotice = { notice in print(notice) }  // "server …: refused the connection: switching to …"
        return try RegdnsClient("https://10.0.0.1:8080", "https://10.0.0.2:8080", token: token, settings: settings)
    }

    #if ServiceLifecycle
        /// A program whose registration ends before its server does.
        static func group(_ server: any Service, _ client: RegdnsClient) -> ServiceGroup {
            let registration = RegistrationService(NewInstance("web", at: "10.0.0.7:8000"), with: client)
            return ServiceGroup(
                configuration: .init(
                    services: [.init(service: server), .init(service: registration)],
                    gracefulShutdownSignals: [.sigterm], logger: .init(label: "web")))
        }
    #endif

    /// Asks a DNS server where a service is.
    static func places(of name: String, _ exchange: ([UInt8]) async throws -> [UInt8]) async throws -> [String] {
        let question = Question(name: try DomainName(name), type: .srv)
        let query = ResponseWriter(limit: 512, id: 4711, flags: .recursionDesired, question: question).finish()
        let answer = try Message(reading: try await exchange(query))
        return try answer.answers.filter { $0.type == .srv }.map { record in
            let srv = try SRVData(rdata: record.rdata)
            return "\(srv.target):\(srv.port)"
        }
    }
}

extension Tutorial {
    /// Returns the logged lines.
    static func checkAndDrain(_ client: RegdnsClient, endpoint: String) async throws -> [String] {
        var lines: [String] = []
        func log(_ line: String) { lines.append(line) }

        var probe = InstanceCheck.http("/healthz")
        probe.interval = .seconds(2)
        var instance = NewInstance("api", at: endpoint)
        instance.checks = [probe, .ttl(.seconds(30))]
        let registration = try await client.register(instance)
        try await client.reportCheck(of: registration.id, state: .passing, output: "queue is empty")

        try await client.drain(.instance(registration.id), reason: "new disk")
        if let health = try await client.instance(registration.id)?.health {
            log("\(health.state.rawValue): \(health.reason)")
        }
        try await client.undrain(.instance(registration.id))
        try await client.setPolicy(ServicePolicy(weighted: true, maxAnswers: 2), of: "api")

        try await registration.deregister()
        return lines
    }
}
