import DNSWire
import HTTPClient
import Logging
import Memberlist
import NIOCore
import NIOHTTP1
import NIOPosix
import RegdnsTestKit
import RegistryStore
import Replication
import ServerRuntime
import Testing

@testable import ClusterNode

/// The limits that a large cluster reaches: 255 revision markers, and the origins of its nodes' restarts.
struct NodeLimitTests {
    private static let limitText = "reached the limit of 255 nodes"

    @Test("Two nodes that share a marker issue different revisions, and a node warns when no marker is free")
    func markers() async throws {
        let marker = RevisionMarker.preferred(of: "n1")
        let name = try #require((2...).lazy.map { "n\($0)" }.first { RevisionMarker.preferred(of: $0) == marker })
        // With this profile, the members announced below stay alive for over a minute without responding.
        let first = try await ClusterNode("n1", profile: "wan")
        let second = try await ClusterNode(name, profile: "wan")
        #expect(try await second.sendRequest(.POST, "join", #"{"addresses":["\#(first.gossip)"]}"#).status == 200)
        // The node with the lesser name has the even seconds.
        for (node, other, timeSlot) in [(first, second, 0), (second, first, 1)] {
            _ = try await eventually("\(node.name) shares its marker and is in its time slot") { () -> Bool? in
                let isShared = try await node.metrics().contains("regdns_gossip_revision_marker_conflicts 1\n")
                return try await revisionSecond(of: node) % 2 == Int64(timeSlot) && isShared ? true : nil
            }
            let text = "\(other.name) uses the same etcd revision marker as this node; restart"
            #expect(try await node.status().contains(text))
        }
        _ = try await first.server.process.error(containing: "uses this node's etcd revision marker")

        let otherMarkers = RevisionMarker.all.filter { $0 != marker }
        try await announce(otherMarkers.dropLast(), to: first, untilFree: 1)
        #expect(try await !first.status().contains(Self.limitText))
        try await announce(otherMarkers.suffix(1), to: first, untilFree: 0)
        let status = try await first.status()
        #expect(status.contains(Self.limitText) && !status.contains("restart one of them"))
        _ = try await first.server.process.error(containing: "reached its node limit")
    }

    @Test("The status warns from 90 % of the limit on origins", arguments: [8, 9])
    func origins(count: Int) throws {
        var limits = RegistryLimits()
        limits.maxOrigins = 10
        let clock = VirtualClock().registryClock
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        let registry = Registry(layout: layout, node: "n1", origin: 100, limits: limits, clock: clock)
        let service = ReplicationService(
            ReplicatorSettings(node: "n1", expectsPeers: false), registry: registry, clock: clock,
            sync: SyncStreams(registry: registry, node: "n1"), logger: Logger(label: "test"))
        var page = SyncPage(number: 0)
        page.opening = .delta
        page.end = .complete((1...count).map { SyncOrigin(origin: UInt64($0), head: 1, gaps: [], floor: 0) })
        var session = registry.beginSession()
        try registry.receive(page, in: &session)
        #expect(service.status.origins.count == count)
        #expect(service.status.degradations.contains { $0.why.hasPrefix("\(count) server processes") } == (count == 9))
    }

    /// Returns the seconds field of the node's current revision.
    private func revisionSecond(of node: ClusterNode) async throws -> Int64 {
        let line = try await node.metrics().split(separator: "\n").first { $0.hasPrefix("regdns_registry_revision ") }
        return try #require(line?.split(separator: " ").last.flatMap { Double($0) }.map { Int64($0) }) >> 14
    }

    /// Gossips one member for each marker, until the node reports the given number of free markers.
    private func announce(
        _ markers: some Sequence<UInt8>, to node: ClusterNode, untilFree free: Int
    ) async throws {
        let port = try #require(node.gossip.split(separator: ":").last.flatMap { UInt16($0) })
        // The members use the node's port, so that its probes reach no other socket. Their IP address differs from
        // the node's, so that it does not receive the gossip that is meant for them.
        let messages = markers.map { marker in
            let alive = Alive(
                incarnation: 1, node: NodeName("x\(marker)"), address: [127, 0, 0, 254], port: port,
                meta: MemberTags.encode(["role": "regdns", "c": "1", "m": "\(marker)"]), versions: .plain)
            return Message.alive(alive).encoded
        }
        let target = try SocketAddress(ipAddress: "127.0.0.1", port: Int(port))
        let channel = try await DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(host: "127.0.0.1", port: 0).get()
        defer { channel.close(promise: nil) }
        var random = SeededRandom(seed: 1)
        let packets = try stride(from: 0, to: messages.count, by: 12).map { start in
            try PacketCodec(compresses: false).encode(
                Array(messages[start...].prefix(12)), checksum: false, random: &random)
        }
        // Packets can be lost, but sending them for every poll would fill the queue of a slow node.
        var nextSend = ContinuousClock.now
        _ = try await eventually("\(free) markers are free") { () -> Bool? in
            if ContinuousClock.now >= nextSend {
                nextSend = .now + .seconds(5)
                for packet in packets {
                    try await channel.writeAndFlush(
                        AddressedEnvelope(remoteAddress: target, data: ByteBuffer(bytes: packet)))
                }
            }
            return try await node.metrics().contains("regdns_gossip_revision_markers_free \(free)\n") ? true : nil
        }
    }
}
