import HTTPServer
import RegdnsTestKit
import RegistryStore

/// A program that reports to the TTL check of its Consul agent, and a monitor that reports the node check of an
/// external host. Times are in microseconds.
struct ConsulClients {
    enum Program { case passing, failing, silent, stopped }

    /// The number of the program's node.
    static let agent = 1
    static let hostedID = "host:hosted"
    static let ttl: Int64 = 5_000_000
    static let deregisterAfter: Int64 = 60_000_000

    var program = Program.passing
    var changedAt: Int64 = 0
    /// When the agent last accepted a pass, and since when it has done so without a gap.
    var passedAt: Int64 = .min / 2
    var passingSince: Int64 = .max
    var isHostUp = true
    /// Since when a node has been wrong about an instance, by node name and instance ID.
    var wrongSince: [[String]: Int64] = [:]
}

extension ClusterWorld {
    var programID: String { "\(nodes[ConsulClients.agent].name):program" }

    func stepConsulClients() async {
        if now < (scenario.calmAt + 25_000) * 1_000 {
            if consul.program != .stopped, healthRandom.oneIn(120) { changeProgram() }
            if health.rounds == 1 || healthRandom.oneIn(40) { await reportHost() }
        }
        if health.rounds % 4 == 1 { await reportProgram() }
    }

    private func changeProgram() {
        let failures: [ConsulClients.Program] = [.failing, .failing, .silent, .silent, .stopped]
        consul.program = consul.program == .passing ? failures[healthRandom.below(failures.count)] : .passing
        (consul.changedAt, consul.passingSince, health.causedAt) = (now, .max, now)
        log("the program is \(consul.program)")
    }

    /// Sends a heartbeat, and registers again if the agent does not know the check.
    private func reportProgram() async {
        let node = nodes[ConsulClients.agent]
        guard consul.program == .passing || consul.program == .failing, node.running?.isReady == true, !node.isLeaving
        else { return }
        let status = consul.program == .passing ? "pass" : "fail"
        switch await send(ClusterResource.request(.put, "/v1/agent/check/\(status)/service:program"), to: node) {
        case .done where consul.program == .passing:
            if now - consul.passedAt > ConsulClients.ttl / 2 || consul.passingSince == .max {
                consul.passingSince = now
            }
            consul.passedAt = now
        case .done, .refused: break
        case .notFound:
            let body = """
                {"Name":"program","Address":"10.0.2.1","Port":80,"Check":{"TTL":"\(ConsulClients.ttl)us",\
                "DeregisterCriticalServiceAfter":"\(ConsulClients.deregisterAfter)us"}}
                """
            _ = await send(ClusterResource.request(.put, "/v1/agent/service/register", body), to: node)
            consul.passingSince = .max
        }
    }

    /// Changes the state of the host, and reports it to a random node.
    private func reportHost() async {
        guard let (node, process) = live.randomElement(using: &healthRandom), process.isReady, !node.isLeaving else {
            return
        }
        consul.isHostUp.toggle()
        let isRegistered = process.registry.entry(namespace: .default, id: ConsulClients.hostedID) != nil
        let service = isRegistered ? "" : #","Service":{"Service":"hosted","Port":80}"#
        let check = #"{"CheckID":"ping","Name":"ping","Status":"\#(consul.isHostUp ? "passing" : "critical")"}"#
        let body = #"{"Node":"host","Address":"10.0.2.2","Check":\#(check)\#(service)}"#
        log("n\(node.number) hears that the host is \(consul.isHostUp ? "up" : "down")")
        _ = await send(ClusterResource.request(.put, "/v1/catalog/register", body), to: node)
        health.causedAt = now
    }
}
