package import Discovery
import HTTPServer
package import Metrics
import NIOCore
package import RegistryStore
import Synchronization

/// A discovery source (a *catalog*) that registers the devices that announce themselves by SSDP on the configured
/// interfaces.
package final class SSDPFeed: SourceFeed {
    package enum SourceObject: Sendable {
        case device(SSDPDevice)
        /// A placeholder for devices that were registered before startup and may not have announced themselves yet.
        case others
        /// A warning about the source itself.
        case sourceWarning(String)
    }

    private struct State: Sendable {
        var devices = SSDPDevices()
        var sourceWarnings: [String] = []
        /// The time by which all present devices should have been discovered, or nil until the first socket is open.
        var completeAt: Int64?
        var isComplete = false
    }

    private let configuration: SSDPConfiguration
    private let list: SSDPURNList
    private let clock: RegistryClock
    private let ports: SSDPPorts
    private let state = Mutex(State())
    /// Wakes the task that reports changes. Multiple wakeups are coalesced.
    private let wakes = Mutex<AsyncStream<Void>.Continuation?>(nil)

    /// The interval in milliseconds between checks of the interfaces, the URN list and expiry times.
    private static let pollInterval: Int64 = 1_000
    /// The times in milliseconds at which searches are sent after startup, a new interface or a new URN list. There are
    /// several because datagrams can be lost.
    private static let searches: [Int64] = [0, 1_000, 3_000]
    /// How long discovery takes, in milliseconds. Without searches, it is the interval at which devices announce
    /// themselves.
    private var discoveryTime: Int64 { configuration.search == nil ? 1_800_000 : 8_000 }

    package init(_ configuration: SSDPConfiguration, _ list: SSDPURNList, clock: RegistryClock) {
        self.configuration = configuration
        self.list = list
        self.clock = clock
        ports = SSDPPorts(configuration.interfaces)
    }

    // MARK: Listening for devices

    package func follow(_ emit: @escaping @Sendable (SourceEvent<SourceObject>) -> Void) async throws(SourceError) {
        let (wakeups, wake) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        wakes.withLock { $0 = wake }
        let failure = await withTaskGroup(of: SourceError?.self) { group in
            group.addTask { await self.watch() }
            group.addTask {
                for await _ in wakeups {
                    emit(.all(self.sourceObjects()))
                    // Combine a burst of announcements into one listing. The sleep only throws on cancellation.
                    try? await Task.sleep(for: .milliseconds(50))
                }
                return nil
            }
            let failure = await group.next() ?? nil
            group.cancelAll()
            return failure
        }
        await ports.close()
        if let failure { throw failure }
    }

    /// Tracks interfaces, sends searches and expires devices, until the task is cancelled or no socket is open.
    private func watch() async -> SourceError? {
        var searches: [Int64] = []
        var isFirst = true
        while !Task.isCancelled {
            let hasNewPort = await ports.update { [self] in receive($0, at: $1) }
            let now = clock.monotonicMilliseconds()
            let (names, problem) = list.current()
            if let unavailableReason = ports.unavailableReason { return SourceError(unavailableReason) }
            let hasNewNames = state.withLock { state in
                state.devices.close(ports.closed, now: now, searchTime: discoveryTime)
                let hasNewNames = state.devices.use(names)
                let hasExpired = state.devices.expire(now: now)
                let completeAt = state.completeAt ?? now + discoveryTime
                state.completeAt = completeAt
                let sourceWarnings = ports.problems + [problem].compactMap { $0 } + self.sourceWarnings(state.devices)
                if isFirst || hasNewNames || hasExpired || sourceWarnings != state.sourceWarnings
                    || (now >= completeAt) != state.isComplete
                {
                    wakeUp()
                }
                state.sourceWarnings = sourceWarnings
                state.isComplete = now >= completeAt
                return hasNewNames
            }
            if configuration.search != nil {
                if isFirst || hasNewPort || hasNewNames { searches = Self.searches.map { now + $0 } }
                if let next = searches.first, next <= now {
                    searches.removeFirst()
                    ports.search()
                }
            }
            isFirst = false
            // The sleep only throws on cancellation.
            try? await Task.sleep(for: .milliseconds(Self.pollInterval))
        }
        return nil
    }

    private func sourceWarnings(_ devices: SSDPDevices) -> [String] {
        var sourceWarnings: [String] = []
        if devices.names.tags.isEmpty {
            sourceWarnings.append(
                "the URN list is empty, so no devices are registered; set it with --catalog-ssdp-urns "
                    + "or PUT \(SSDPAPI.path)")
        }
        if devices.isFull { sourceWarnings.append("skipping devices over the limit of \(devices.maxCount)") }
        return sourceWarnings
    }

    /// Handles a datagram. `port` is the index of the `SSDPPort` that received it, not a UDP port.
    private func receive(_ datagram: ByteBuffer, at port: Int) {
        let now = clock.monotonicMilliseconds()
        if state.withLock({ $0.devices.take(Array(datagram.readableBytesView), at: port, now: now) }) { wakeUp() }
    }

    private func wakeUp() { wakes.withLock { _ = $0?.yield() } }

    private func sourceObjects() -> [String: SourceObject] {
        let state = state.withLock { $0 }
        var sourceObjects = state.devices.devices.mapValues(SourceObject.device)
        for (index, sourceWarning) in state.sourceWarnings.enumerated() {
            sourceObjects["remark \(index)"] = .sourceWarning(sourceWarning)
        }
        if !state.isComplete { sourceObjects["others"] = .others }
        return sourceObjects
    }

    // MARK: Converting devices to instances

    package func read(_ sourceObject: SourceObject) -> SourceReading {
        switch sourceObject {
        case .device(let device): device.reading
        case .others: SourceReading(unknown: .default)
        case .sourceWarning(let text): SourceReading(warnings: [text])
        }
    }

    package func metrics() -> [MetricFamily] { state.withLock { $0.devices.counters }.families() }
}
