import Basics
import DNSWire
import Logging
import NIOPosix
import RegistryStore
import Settings
import Synchronization

/// Connects a `SerialTable` to the clock and the data directory.
final class SerialStore: Sendable {
    private let table = Mutex(SerialTable(topology: .standalone, refresh: 0, saved: [:]))
    private let file: SerialFile?
    private let clock: RegistryClock
    private let logger: Logger
    /// Held while the file is written.
    private let writing = AsyncSemaphore(1)
    private let failure = Mutex<String?>(nil)

    /// How long a node without a data directory delays its exit for the clock to pass its serials, in milliseconds.
    static let maxExitDelay: Int64 = 5_000

    init(directory: String?, clock: RegistryClock, logger: Logger) {
        file = directory.map(SerialFile.init)
        self.clock = clock
        self.logger = logger
    }

    /// Reads the saved ceilings.
    func load() throws(UserError) {
        guard let saved = try file?.read() else { return }
        table.withLock { $0.didSave(saved) }
    }

    /// Why the last write failed.
    var problem: String? { failure.withLock { $0 } }

    func withTable<Result: Sendable>(_ body: (inout SerialTable, Moment) -> Result) -> Result {
        let now = clock.now
        return table.withLock { body(&$0, now) }
    }

    /// Returns the current serial of a zone, or nil if the zone has no counter. It waits for the disk only if the
    /// serial is above the saved ceiling.
    func serial(of apex: OwnerName) async -> Serial? {
        let (serial, ceiling) = withTable { table, now in (table[apex]?.serial(now: now), table.saved[apex]) }
        if let serial, ceiling.map(serial.isAfter) ?? true { await save() }
        return serial
    }

    /// Raises the ceilings on disk, if necessary.
    func save() async {
        guard file != nil else { return }
        await writing.take { await write(withTable { $0.ceilings(now: $1) }) }
    }

    /// Makes sure that the next process continues after the serials of this one. No serial may be issued afterwards.
    func close() async {
        guard file == nil else {
            return await writing.take { await write(withTable { table, _ in table.finalCeilings }) }
        }
        let lead = withTable { table, now in
            table.zones.compactMap { table[$0] }.compactMap { $0.issued?.distance(from: $0.clock(now: now)) }.max() ?? 0
        }
        let delay = Int64(lead) * 1000 / Serial.ticksPerSecond
        if (1...Self.maxExitDelay).contains(delay) { try? await Task.sleep(for: .milliseconds(delay)) }
    }

    private func write(_ ceilings: [OwnerName: Serial]?) async {
        guard let file, let ceilings, !ceilings.isEmpty else { return }
        do {
            try await NIOThreadPool.singleton.runIfActive { try file.write(ceilings) }
            table.withLock { $0.didSave(ceilings) }
            failure.withLock { $0 = nil }
        } catch is CancellationError {
            return
        } catch {
            let text = "cannot write \(file.path): \(error); after a restart, the SOA serials may decrease"
            if problem != text { logger.error("\(text)") }
            failure.withLock { $0 = text }
        }
    }
}
