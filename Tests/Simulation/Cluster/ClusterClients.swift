import DNSWire
import HTTPServer
import RegdnsTestKit
import RegistryStore

/// A simulated client, and the state that it expects its registration to be in.
struct ClusterClient {
    enum Kind: Hashable {
        /// Sends heartbeats, and registers again if the instance is not found.
        case renewing
        /// Repeats the same put, as SkyDNS and etcd clients do.
        case putting
        /// Writes a key without a lease.
        case permanent
        /// Holds a granted lease with several keys.
        case granted
        /// Writes a key without a lease from several nodes concurrently.
        case contested
    }

    let kind: Kind
    let name: String
    let keys: [[UInt8]]
    /// Nil for a client that calls the store directly.
    let resource: ClusterResource?
    /// The machine that it runs on.
    var location: Int
    /// Whether it sends heartbeats to a random node instead of preferring its local one.
    let roams: Bool
    let lease: Int64
    var body = 0
    var isOn = false
    /// When it last started and stopped, in microseconds.
    var onSince: Int64 = 0
    var offSince: Int64 = 0
    var grantedID: LeaseID?
    /// When all of its keys were last written, in microseconds.
    var putAt: Int64 = .min / 2
    /// The time of the last acknowledgement, since when all heartbeats were on time, and which node has received all of
    /// them since when.
    var lastAck: Int64 = .min / 2
    var steadySince: Int64 = .max
    var stickNode = -1
    var stickSince: Int64 = .max
    /// The time of the last acknowledgement from each node.
    var acks: [Int: Int64] = [:]

    var isLeased: Bool { kind == .renewing || kind == .putting || kind == .granted }

    /// The maximum interval between heartbeats, in microseconds.
    var interval: Int64 { lease * 1_000 / 3 }

    mutating func acknowledged(by node: Int, at now: Int64) {
        let isLate = now - lastAck > interval + 50_000
        if isLate { steadySince = now }
        if isLate || stickNode != node {
            stickNode = node
            stickSince = now
        }
        lastAck = now
        acks[node] = now
    }

    mutating func stop(at now: Int64) {
        isOn = false
        offSince = now
        steadySince = .max
        stickSince = .max
        stickNode = -1
        lastAck = .min / 2
        acks = [:]
    }
}

extension ClusterWorld {
    func makeClients() {
        add(.renewing, scenario.renewing)
        add(.putting, scenario.putting)
        add(.permanent, scenario.permanent)
        add(.granted, scenario.granted)
        add(.contested, scenario.contested)
    }

    private func add(_ kind: ClusterClient.Kind, _ count: Int) {
        for _ in 0..<count {
            let name = "c\(clients.count)"
            let resource = resource(of: kind, named: name)
            let ids = kind == .granted ? (0..<3).map { "\(name)-\($0)" } : [name]
            let keys =
                resource.map { [$0.key] } ?? ids.map { layout.primaryKey(service: "s\(clients.count % 3)", id: $0) }
            for key in keys { _ = ledger.number(of: key) }
            clients.append(
                ClusterClient(
                    kind: kind, name: name, keys: keys, resource: resource, location: clientRandom.below(nodes.count),
                    roams: clientRandom.oneIn(3), lease: scenario.lease))
            clients[clients.count - 1].isOn = clientRandom.below(4) > 0
        }
    }

    private func resource(of kind: ClusterClient.Kind, named name: String) -> ClusterResource? {
        guard scenario.usesAPIs else { return nil }
        let isEven = clients.count.isMultiple(of: 2)
        let api: ClusterResource.API
        switch kind {
        case .renewing: api = isEven ? .http : .eureka
        case .putting: api = .etcdV2
        case .permanent, .contested: api = isEven ? .etcdV3 : .http
        // etcd's keep-alive is a stream, which needs an event loop.
        case .granted: return nil
        }
        let seconds = kind == .renewing || kind == .putting ? scenario.lease / 1_000 : nil
        return ClusterResource(api, service: clients.count % 3, id: name, leaseSeconds: seconds, layout: layout)
    }

    // MARK: Requests

    /// Returns the nodes that a client can reach, local node first.
    private func reachable(from location: Int) -> [ClusterNode] {
        guard !isSilent(location) else { return [] }
        let others = nodes.indices.filter { $0 != location }.shuffled(using: &clientRandom)
        return ([location] + others).map { nodes[$0] }.filter { node in
            guard let process = node.running, process.isReady, !node.isLeaving else { return false }
            return node.number == location || passes(location, node.number)
        }
    }

    /// Returns whether a `silence` fault cuts off the clients on a machine.
    private func isSilent(_ location: Int) -> Bool {
        active.contains { index in
            let fault = scenario.faults[index]
            return fault.kind == .silence && (fault.amount == 1 || fault.node == location)
        }
    }

    enum Answer {
        case done
        /// The node rejects writes. Another node may accept them.
        case refused
        case notFound
    }

    /// Calls a node's store directly, as a client's request would.
    func call(_ node: ClusterNode, _ body: (Registry) throws(RegistryError) -> Void) -> Answer {
        guard let process = node.running else { return .refused }
        node.setClock(now)
        defer {
            drain(node, isRequested: true)
            // The response is sent only after the write is persisted.
            flush(node)
        }
        do throws(RegistryError) {
            try body(process.registry)
            return .done
        } catch {
            log("n\(node.number) answers \(error)")
            switch error {
            case .notFound, .unknownLease: return .notFound
            case .unavailable: return .refused
            default:
                fail(.bounds, "n\(node.number) refuses a write: \(error)")
                return .refused
            }
        }
    }

    /// Sends a write or heartbeat to a node's API handlers.
    func send(_ request: HTTPCall, to node: ClusterNode) async -> Answer {
        guard let process = node.running, let apis = process.apis else { return .refused }
        node.setClock(now)
        let (status, body) = await apis.respond(to: request)
        drain(node, isRequested: true)
        flush(node)
        if (200..<300).contains(status) { return .done }
        let text = "n\(node.number) returns \(status) for \(request.method) \(request.target)"
        log(text)
        if status == 404 || status == 410 { return .notFound }
        let isCatchingUp = status == 503 && node.resumedAt > 0 && now - node.resumedAt < 4_000_000
        if !process.isFenced, !isCatchingUp { fail(.bounds, "\(text): \(String(decoding: body, as: UTF8.self))") }
        return .refused
    }

    /// Tries up to three nodes until one accepts the request.
    ///
    /// - Parameter request: The request for the API handlers. If nil, `body` calls the store instead.
    /// - Returns: The node that responded, and its response.
    private func sendRequest(
        _ targets: [ClusterNode], _ request: HTTPCall?, _ body: (Registry) throws(RegistryError) -> Void
    ) async -> (node: Int, answer: Answer)? {
        for target in targets.prefix(3) {
            let answer = if let request { await send(request, to: target) } else { call(target, body) }
            if answer != .refused { return (target.number, answer) }
        }
        return nil
    }

    private func value(_ client: ClusterClient, _ body: Int) -> PutValue {
        switch client.kind {
        case .renewing:
            let attributes = InstanceAttributes(
                service: "s", id: client.name, endpointType: "tcp", endpoint: "10.0.0.1:\(body)")
            return .registration(Registration(host: .ipv4(0x0a00_0001), port: body, instance: attributes))
        default: return .bytes(Array("{\"host\":\"10.0.0.1\",\"port\":\(body)}".utf8))
        }
    }

    /// Writes the client's current value.
    private func put(_ index: Int, at targets: [ClusterNode]) async -> Bool {
        let client = clients[index]
        var granted = client.grantedID
        let done = await sendRequest(targets, client.resource?.put(client.body)) { (registry) throws(RegistryError) in
            let lease: LeaseRequest
            switch client.kind {
            case .renewing, .putting: lease = .own(milliseconds: client.lease)
            case .permanent, .contested: lease = .permanent
            case .granted:
                if granted.flatMap({ registry.lease($0) }) == nil {
                    granted = try registry.grantLease(id: nil, milliseconds: client.lease).id
                }
                lease = .shared(granted ?? LeaseID(1))
            }
            try registry.apply(
                client.keys.map {
                    .put(namespace: .default, key: $0, value: value(client, client.body), lease: lease)
                })
        }
        guard let done, done.answer == .done else { return false }
        clients[index].grantedID = granted
        clients[index].putAt = now
        // A put on an existing granted lease does not renew it.
        if client.kind != .granted || granted != client.grantedID {
            clients[index].acknowledged(by: done.node, at: now)
        }
        return true
    }

    // MARK: Heartbeats

    func heartbeat(_ index: Int) async {
        let client = clients[index]
        guard client.isLeased else {
            if client.isOn { _ = await put(index, at: reachable(from: client.location)) }
            return
        }
        var next = client.interval * Int64(60 + clientRandom.below(35)) / 100
        defer { heap.insert(.heartbeat(client: index), at: now + next) }
        guard client.isOn else { return }
        var targets = reachable(from: client.location)
        if client.roams { targets.shuffle(using: &clientRandom) }
        if await !renew(index, at: targets) { next = 500_000 }
    }

    private func renew(_ index: Int, at targets: [ClusterNode]) async -> Bool {
        let client = clients[index]
        if client.kind == .putting || client.onSince == 0 {
            if client.onSince == 0 { clients[index].onSince = now }
            return await put(index, at: targets)
        }
        let done = await sendRequest(targets, client.resource?.heartbeat) { (registry) throws(RegistryError) in
            if client.kind == .renewing {
                try registry.renew(namespace: .default, id: client.name)
            } else if let id = client.grantedID {
                _ = try registry.keepAlive(id)
            } else {
                throw .unknownLease(LeaseID(1))
            }
        }
        guard let done else { return false }
        if done.answer == .done {
            clients[index].acknowledged(by: done.node, at: now)
            return true
        }
        if client.lastAck > 0 { figures.lostRegistrations += 1 }
        return await put(index, at: [nodes[done.node]])
    }

    // MARK: Actions

    /// Makes a random client start, update, move, deregister or stop.
    func act() async {
        guard now < scenario.calmAt * 1_000 else { return }
        let pause = 60_000_000 / Int64(scenario.actions)
        heap.insert(.action, at: now + pause * Int64(20 + clientRandom.below(160)) / 100)
        guard !clients.isEmpty else { return }
        if clientRandom.oneIn(40) {
            for index in clients.indices where clients[index].isLeased && clients[index].isOn && clientRandom.oneIn(2) {
                clients[index].stop(at: now)
            }
            return
        }
        let index = clientRandom.below(clients.count)
        let client = clients[index]
        log("\(client.name) of n\(client.location) acts")
        if client.kind == .contested { return await contest(index) }
        if scenario.preservation > 0, client.isLeased, !client.isOn || isSilent(client.location), clientRandom.oneIn(3)
        {
            return await removeByOperator(index)
        }
        guard client.isOn else { return await start(index) }
        switch clientRandom.below(10) {
        case 0...2: await change(index)
        case 3...4:
            clients[index].location = clientRandom.below(nodes.count)
            await change(index)
        case 5...7: await deregister(index)
        default: if client.isLeased { clients[index].stop(at: now) } else { await change(index) }
        }
    }

    private func start(_ index: Int) async {
        clients[index].body += 1
        guard await put(index, at: reachable(from: clients[index].location)) else { return }
        clients[index].isOn = true
        clients[index].onSince = now
    }

    private func change(_ index: Int) async {
        clients[index].body += 1
        _ = await put(index, at: reachable(from: clients[index].location))
    }

    private func deregister(_ index: Int) async {
        let client = clients[index]
        let done = await sendRequest(reachable(from: client.location), client.resource?.delete) {
            (registry) throws(RegistryError) in
            if client.kind == .granted, let id = client.grantedID, clientRandom.oneIn(2) {
                try registry.revokeLease(id)
            } else {
                try registry.apply(client.keys.map { .delete(namespace: .default, key: $0) })
            }
        }
        // A client with a lease stops whatever the response. One without stays registered until a node accepts the
        // delete.
        if client.isLeased || done?.answer == .done { clients[index].stop(at: now) }
    }

    /// Deletes a client's keys as an operator would, possibly while their lease is preserved.
    private func removeByOperator(_ index: Int) async {
        let targets = nodes.filter { $0.running?.isReady == true && !$0.isLeaving }.shuffled(using: &clientRandom)
        let keys = clients[index].keys
        let done = await sendRequest(targets, clients[index].resource?.delete) { (registry) throws(RegistryError) in
            try registry.apply(keys.map { .delete(namespace: .default, key: $0) })
        }
        if done != nil, clients[index].isOn { clients[index].stop(at: now) }
    }

    /// Writes the same key at two nodes.
    private func contest(_ index: Int) async {
        let first = reachable(from: clientRandom.below(nodes.count))
        let second = reachable(from: clientRandom.below(nodes.count))
        for targets in [first, second] {
            clients[index].body += 1
            if clientRandom.below(10) < 7 {
                _ = await put(index, at: targets)
            } else {
                let keys = clients[index].keys
                _ = await sendRequest(targets, clients[index].resource?.delete) { (registry) throws(RegistryError) in
                    try registry.apply(keys.map { .delete(namespace: .default, key: $0) })
                }
            }
        }
    }
}
