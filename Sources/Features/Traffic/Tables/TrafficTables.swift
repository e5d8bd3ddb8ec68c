import DNSWire
import RegistryStore

/// Everything that one node knows about its lookups. It has no clock and does no I/O.
struct TrafficTables: Sendable {
    struct Name: ActivityDetail {
        static let heapBytes: Int = 304

        /// In wire format.
        let name: [UInt8]
        var audience: Audience
        var kind: NameKind

        var tenant: Int { audience.tenant }
        var group: Int { 0 }

        static func worth(_ activity: Activity, now: Int64) -> Double { activity.recentCount(at: now) }
    }

    struct Client: ActivityDetail {
        static let heapBytes: Int = 0

        let address: IPAddress
        let audience: Audience

        var tenant: Int { audience.tenant }
        var group: Int { 0 }

        static func worth(_ activity: Activity, now: Int64) -> Double { activity.recentCount(at: now) }
    }

    struct SeriesKey: Hashable, Sendable {
        let audience: Audience
        let line: NameKind.Line
    }

    /// The rows that the lookups of one name by one client count for. A key of 0 stands for no row.
    struct Account: Sendable {
        /// The named service, and the first three that it is an alias of.
        fileprivate var pairs = InlineArray<4, Int>(repeating: 0)
        fileprivate var name: Int = 0
        fileprivate var client: Int = 0
        fileprivate var series: Int32 = 0
        fileprivate var isMissing: Bool = false
    }

    var callers: CallerTable
    private(set) var names: ActivityTable<Name>
    private(set) var missingNames: ActivityTable<Name>
    private(set) var clients: ActivityTable<Client>
    /// There are a few for each namespace with a domain.
    private(set) var series: [(key: SeriesKey, counts: RateSeries)] = []
    private var seriesIndexes: [SeriesKey: Int] = [:]
    /// The interval of `RateSeries` that new counts belong to.
    var interval: Int64 = 0
    private let recordsExternalNames: Bool

    init(_ budget: TrafficBudget, recordsExternalNames: Bool) {
        self.recordsExternalNames = recordsExternalNames
        callers = CallerTable(bytes: budget.callerBytes)
        names = ActivityTable(bytes: budget.listBytes)
        missingNames = ActivityTable(bytes: budget.listBytes)
        clients = ActivityTable(bytes: budget.listBytes)
    }

    /// Creates the rows for a DNS lookup. Returns nil if it must not be recorded.
    mutating func open(_ name: [UInt8], _ meaning: NameMeaning, client: IPAddress, isResolver: Bool, at time: Int64)
        -> Account?
    {
        guard recordsExternalNames || !meaning.kind.isExternal else { return nil }
        var account = Account(isMissing: meaning.kind == .missing)
        for (index, service) in zip(account.pairs.indices, [meaning.service] + meaning.aliased) {
            guard let service else { continue }
            let pair = CallerTable.Pair(
                service: service, caller: Caller(address: client), traits: isResolver ? [.dns, .hidesClients] : .dns,
                isKnown: index > 0 || meaning.audience.level == .service)
            account.pairs[index] = callers.insert(pair, at: time)
        }
        // A search-list miss spells out the external name that the client wanted.
        if meaning.kind != .searchListMiss || recordsExternalNames {
            let audience: Audience = meaning.kind == .searchListMiss ? .server : meaning.audience
            let row = Name(name: name, audience: audience, kind: meaning.kind)
            account.name = name.hashValue
            if account.isMissing {
                missingNames.insert(account.name, at: time, row)
                missingNames.update(account.name) { $0 = row }
            } else {
                missingNames.remove(account.name)
                names.insert(account.name, at: time, row)
                names.update(account.name) { $0 = row }
            }
        }
        account.client = rowKey {
            $0.combine(client)
            $0.combine(meaning.audience)
        }
        clients.insert(account.client, at: time, Client(address: client, audience: meaning.audience))
        account.series = Int32(seriesIndex(SeriesKey(audience: meaning.audience, line: meaning.kind.line)))
        return account
    }

    private mutating func seriesIndex(_ key: SeriesKey) -> Int {
        if let index = seriesIndexes[key] { return index }
        seriesIndexes[key] = series.count
        series.append((key, RateSeries()))
        return series.count - 1
    }

    /// - Parameters:
    ///   - time: That of the last of the lookups.
    ///   - isSample: Whether one lookup stands for the others. They have the same client, but most have other names.
    mutating func add(_ lookups: Int, to account: Account, at time: Int64, isSample: Bool = false) {
        let certain: Int = isSample ? 1 : lookups
        for index in account.pairs.indices where account.pairs[index] != 0 {
            callers.pairs.add(account.isMissing ? certain : lookups, to: account.pairs[index], at: time)
        }
        if account.isMissing {
            missingNames.add(certain, to: account.name, at: time)
        } else {
            names.add(certain, to: account.name, at: time)
        }
        clients.add(lookups, to: account.client, at: time)
        series[Int(account.series)].counts.add(lookups, in: interval)
    }

    mutating func expire(now: Int64) {
        callers.pairs.expire(now: now)
        callers.services.expire(now: now)
        names.expire(now: now)
        missingNames.expire(now: now)
        clients.expire(now: now)
    }
}
