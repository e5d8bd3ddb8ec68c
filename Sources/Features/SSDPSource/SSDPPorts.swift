import NIOCore
import NIOPosix
import Synchronization

/// Opens and closes an `SSDPPort` for each selected interface as interfaces come and go. Must be used from a single
/// task.
final class SSDPPorts: Sendable {
    /// Called on an event loop with each datagram and the index of the `SSDPPort` that received it.
    typealias DatagramHandler = @Sendable (ByteBuffer, Int) -> Void

    private struct State: Sendable {
        /// The interface names. The one at index `i` uses port index `2i` for IPv4 and `2i + 1` for IPv6. An empty name
        /// is a free slot.
        var names: [String]
        var open: [Int: SSDPPort] = [:]
        /// For each port, the number of consecutive failures to open it and the last reason.
        var failures: [Int: (count: Int, reason: String)] = [:]
        var missing: [String] = []
    }

    /// The number of failures that go unreported, because a new IPv6 address is unusable for its first few seconds.
    private static let quietFailures = 4

    private let wantsAll: Bool
    private let loop = MultiThreadedEventLoopGroup.singleton.next()
    private let state: Mutex<State>

    /// - Parameter names: The interfaces to use, or nil for all that support multicast.
    init(_ names: [String]?) {
        wantsAll = names == nil
        state = Mutex(State(names: names ?? []))
    }

    /// The ports of explicitly named interfaces that are not open. Empty when using all interfaces, because one that
    /// disappears may never return.
    var closed: Set<Int> {
        state.withLock { wantsAll ? [] : Set(0..<$0.names.count * 2).subtracting($0.open.keys) }
    }

    /// Warnings about missing interfaces and ports that repeatedly fail to open.
    var problems: [String] {
        state.withLock { state in
            let lasting = state.failures.filter { $0.value.count > Self.quietFailures }
            return state.missing + lasting.sorted { $0.key < $1.key }.map(\.value.reason)
        }
    }

    /// The reason why no port is open, or nil if at least one is.
    var unavailableReason: String? {
        state.withLock { state in
            guard state.open.isEmpty else { return nil }
            let reasons = state.missing + state.failures.sorted { $0.key < $1.key }.map(\.value.reason)
            return reasons.isEmpty ? "no usable network interface" : reasons.joined(separator: "; ")
        }
    }

    /// Opens and closes ports to match the current interfaces. Returns whether a new port was opened.
    func update(receive: @escaping DatagramHandler) async -> Bool {
        let devices = (try? System.enumerateDevices()) ?? []
        var missing: [String] = []
        var isNew = false
        for (order, name) in names(devices).enumerated() {
            let bindings = SSDPPort.Binding.all(of: name, among: devices)
            if bindings.ipv4 == nil, bindings.ipv6 == nil, !wantsAll {
                missing.append("interface \(name) does not exist or has no address; waiting for it")
            }
            for (number, binding) in [(order * 2, bindings.ipv4), (order * 2 + 1, bindings.ipv6)] {
                isNew = await open(binding, as: number, receive) || isNew
            }
        }
        state.withLock { $0.missing = missing }
        return isNew
    }

    /// Moves port `number` to `binding`, or closes it if `binding` is nil. Returns whether it was newly opened.
    private func open(_ binding: SSDPPort.Binding?, as number: Int, _ receive: @escaping DatagramHandler) async -> Bool
    {
        let known = state.withLock { $0.open[number] }
        guard known?.binding != binding else { return false }
        await known?.close()
        state.withLock { $0.open[number] = nil }
        guard let binding else {
            state.withLock { $0.failures[number] = nil }
            return false
        }
        do {
            let port = try await SSDPPort.open(binding, on: loop) { receive($0, number) }
            state.withLock { ($0.open[number], $0.failures[number]) = (port, nil) }
            return true
        } catch {
            let address = binding.address.ipAddress ?? ""
            let cause = error is NIOMulticastNotSupportedError ? "the interface does not support multicast" : "\(error)"
            let reason = "failed to listen for SSDP on \(binding.name) at \(address): \(cause); retrying"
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
                if let binding = state.names.firstIndex(of: "") {
                    state.names[binding] = name
                } else if state.names.count < SSDPConfiguration.maxInterfaces {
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
