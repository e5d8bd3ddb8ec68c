import Catalogs
import HTTPServer
import NIOCore
import RegistryStore
import Synchronization

/// What devices announce by SSDP on some interfaces, as a source of registrations.
final class SSDPCatalog: CatalogSource {
    enum Thing: Sendable {
        case device(SSDPDevice)
        /// Devices that the registry knows from before the start may not have been heard yet.
        case others
        /// What the owner should know of the source itself.
        case remark(String)
    }

    private struct State: Sendable {
        var devices = SSDPDevices()
        var remarks: [String] = []
        /// When whoever is there has been heard; nil before the first port was open.
        var completeAt: Int64?
        var isComplete = false
    }

    private let choice: SSDPChoice
    private let list: SSDPList
    private let clock: RegistryClock
    private let ports: SSDPPorts
    private let state = Mutex(State())
    /// Wakes who tells of changes. Any number of them are one.
    private let wakes = Mutex<AsyncStream<Void>.Continuation?>(nil)

    /// Milliseconds between two looks at interfaces, list and time.
    private static let pause: Int64 = 1_000
    /// After the start, a new interface or a new list, searches go out at these times in milliseconds, since datagrams
    /// get lost.
    private static let searches: [Int64] = [0, 1_000, 3_000]
    /// By then all have answered. Where nobody searches, they are waited for as long as they announce themselves.
    private var answerTime: Int64 { choice.search == nil ? 1_800_000 : 8_000 }

    init(_ choice: SSDPChoice, _ list: SSDPList, clock: RegistryClock) {
        self.choice = choice
        self.list = list
        self.clock = clock
        ports = SSDPPorts(choice.interfaces)
    }

    // MARK: Following

    func follow(_ tell: @escaping @Sendable (CatalogNews<Thing>) -> Void) async throws(CatalogFault) {
        let (news, wake) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        wakes.withLock { $0 = wake }
        let fault = await withTaskGroup(of: CatalogFault?.self) { group in
            group.addTask { await self.watch() }
            group.addTask {
                for await _ in news {
                    tell(.all(self.things()))
                    // Many devices that come at once are one list. Cut short when the task is cancelled.
                    try? await Task.sleep(for: .milliseconds(50))
                }
                return nil
            }
            let fault = await group.next() ?? nil
            group.cancelAll()
            return fault
        }
        await ports.close()
        if let fault { throw fault }
    }

    /// Sees to interfaces, searches, and what falls silent, until the task is cancelled or nothing can be heard.
    private func watch() async -> CatalogFault? {
        var searches: [Int64] = []
        var isFirst = true
        while !Task.isCancelled {
            let hasNewPort = await ports.update { [self] in hear($0, at: $1) }
            let now = clock.monotonicMilliseconds()
            let (names, problem) = list.look()
            if let silence = ports.silence { return CatalogFault(silence) }
            let hasNewNames = state.withLock { state in
                state.devices.close(ports.closed, now: now, searchTime: answerTime)
                let hasNewNames = state.devices.use(names)
                let hasExpired = state.devices.expire(now: now)
                let completeAt = state.completeAt ?? now + answerTime
                state.completeAt = completeAt
                let remarks = ports.problems + [problem].compactMap { $0 } + self.remarks(state.devices)
                if isFirst || hasNewNames || hasExpired || remarks != state.remarks
                    || (now >= completeAt) != state.isComplete
                {
                    wakeUp()
                }
                state.remarks = remarks
                state.isComplete = now >= completeAt
                return hasNewNames
            }
            if choice.search != nil {
                if isFirst || hasNewPort || hasNewNames { searches = Self.searches.map { now + $0 } }
                if let next = searches.first, next <= now {
                    searches.removeFirst()
                    ports.search()
                }
            }
            isFirst = false
            // Cut short when the task is cancelled.
            try? await Task.sleep(for: .milliseconds(Self.pause))
        }
        return nil
    }

    private func remarks(_ devices: SSDPDevices) -> [String] {
        var remarks: [String] = []
        if devices.names.tags.isEmpty {
            remarks.append(
                "the URN list is empty, so no devices are registered; set it with --catalog-ssdp-urns "
                    + "or PUT \(SSDPDoor.path)")
        }
        if devices.isFull { remarks.append("skipping devices over the limit of \(devices.countMax)") }
        return remarks
    }

    private func hear(_ datagram: ByteBuffer, at port: Int) {
        let now = clock.monotonicMilliseconds()
        if state.withLock({ $0.devices.take(Array(datagram.readableBytesView), at: port, now: now) }) { wakeUp() }
    }

    private func wakeUp() { wakes.withLock { _ = $0?.yield() } }

    private func things() -> [String: Thing] {
        let state = state.withLock { $0 }
        var things = state.devices.devices.mapValues(Thing.device)
        for (place, remark) in state.remarks.enumerated() { things["remark \(place)"] = .remark(remark) }
        if !state.isComplete { things["others"] = .others }
        return things
    }

    // MARK: Meaning

    func read(_ thing: Thing) -> CatalogReading {
        switch thing {
        case .device(let device): device.reading
        case .others: CatalogReading(unknown: .default)
        case .remark(let text): CatalogReading(complaints: [text])
        }
    }

    func metrics() -> [MetricFamily] {
        let counters = state.withLock { $0.devices.counters }
        let kinds = [
            ("unusable", counters.unusable), ("unlisted", counters.unlisted), ("left_out", counters.leftOut),
            ("expired", counters.expired),
        ]
        return [
            MetricFamily(
                "regdns_ssdp_events_total", .counter,
                help: "Ignored SSDP datagrams by reason, and device announcements that expired.",
                samples: kinds.map { MetricSample($0.1, labels: [("kind", $0.0)]) })
        ]
    }
}
