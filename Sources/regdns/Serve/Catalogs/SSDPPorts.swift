import NIOCore
import NIOPosix
import Synchronization

/// The ports at all interfaces that are wanted, opened and closed as these come and go. Used by one task.
final class SSDPPorts: Sendable {
    /// Gets each datagram with the number of its port, on an event loop.
    typealias Hear = @Sendable (ByteBuffer, Int) -> Void

    private struct State: Sendable {
        /// Each interface has two numbers as long as it is there, for IPv4 and for IPv6. Empty: nobody's.
        var names: [String]
        var open: [Int: SSDPPort] = [:]
        /// How often each port could not be opened, one time after the other, and why.
        var failures: [Int: (count: Int, reason: String)] = [:]
        var missing: [String] = []
    }

    /// An address of IPv6 cannot be used in its first seconds. So many failures are nothing to tell of.
    private static let quietFailures = 4

    private let wantsAll: Bool
    private let loop = MultiThreadedEventLoopGroup.singleton.next()
    private let state: Mutex<State>

    /// - Parameter names: nil: all interfaces that can do multicast.
    init(_ names: [String]?) {
        wantsAll = names == nil
        state = Mutex(State(names: names ?? []))
    }

    /// Ports that are wanted by name and not there now. Of all interfaces, those that go may be gone for good.
    var closed: Set<Int> {
        state.withLock { wantsAll ? [] : Set(0..<$0.names.count * 2).subtracting($0.open.keys) }
    }

    /// What the owner should know.
    var problems: [String] {
        state.withLock { state in
            let lasting = state.failures.filter { $0.value.count > Self.quietFailures }
            return state.missing + lasting.sorted { $0.key < $1.key }.map(\.value.reason)
        }
    }

    /// Why nothing can be heard; nil when something can.
    var silence: String? {
        state.withLock { state in
            guard state.open.isEmpty else { return nil }
            let reasons = state.missing + state.failures.sorted { $0.key < $1.key }.map(\.value.reason)
            return reasons.isEmpty ? "no usable network interface" : reasons.joined(separator: "; ")
        }
    }

    /// Follows the interfaces. Returns whether there is a port now that was not there before.
    func update(hear: @escaping Hear) async -> Bool {
        let devices = (try? System.enumerateDevices()) ?? []
        var missing: [String] = []
        var isNew = false
        for (order, name) in names(devices).enumerated() {
            let places = SSDPPort.Place.all(of: name, among: devices)
            if places.ipv4 == nil, places.ipv6 == nil, !wantsAll {
                missing.append("interface \(name) does not exist or has no address; waiting for it")
            }
            for (number, place) in [(order * 2, places.ipv4), (order * 2 + 1, places.ipv6)] {
                isNew = await open(place, as: number, hear) || isNew
            }
        }
        state.withLock { $0.missing = missing }
        return isNew
    }

    /// Sees that a port is at a place, and at no other one. Returns whether it has come there now.
    private func open(_ place: SSDPPort.Place?, as number: Int, _ hear: @escaping Hear) async -> Bool {
        let known = state.withLock { $0.open[number] }
        guard known?.place != place else { return false }
        await known?.close()
        state.withLock { $0.open[number] = nil }
        guard let place else {
            state.withLock { $0.failures[number] = nil }
            return false
        }
        do {
            let port = try await SSDPPort.open(place, on: loop) { hear($0, number) }
            state.withLock { ($0.open[number], $0.failures[number]) = (port, nil) }
            return true
        } catch {
            let address = place.address.ipAddress ?? ""
            let cause = error is NIOMulticastNotSupportedError ? "the interface does not support multicast" : "\(error)"
            let reason = "failed to listen for SSDP on \(place.name) at \(address): \(cause); retrying"
            state.withLock { $0.failures[number] = (($0.failures[number]?.count ?? 0) + 1, reason) }
            return false
        }
    }

    private func names(_ devices: [NIONetworkDevice]) -> [String] {
        state.withLock { state in
            guard wantsAll else { return state.names }
            let present = Set(devices.filter { $0.multicastSupported && $0.address != nil }.map(\.name))
            state.names = state.names.map { present.contains($0) ? $0 : "" }
            for name in present.sorted() where !state.names.contains(name) {
                if let place = state.names.firstIndex(of: "") {
                    state.names[place] = name
                } else if state.names.count < SSDPChoice.interfacesMax {
                    state.names.append(name)
                }
            }
            return state.names
        }
    }

    func search() { for port in state.withLock({ $0.open.values.map { $0 } }) { port.search() } }

    func close() async {
        let ports = state.withLock { state in
            defer { state.open = [:] }
            return state.open.values.map { $0 }
        }
        for port in ports { await port.close() }
    }
}
