import DNSServer
import RegistryStore

/// Gives a record its TTL in a transfer. A secondary cannot count a lease down, so the lease's length is the limit, and
/// heartbeats do not change the zone.
struct TransferTTL {
    /// The length assumed for a lease of an external store until it has been read.
    private static let unknownLeaseMilliseconds: Int64 = 1000

    /// The server's `--ttl`.
    let defaultSeconds: UInt32
    let leases: LeaseLengths

    func seconds(of record: PlainRecord) -> UInt32 {
        guard record.deadlineSlot != LeaseDeadlines.none else { return record.ttl }
        // A record without a TTL of its own also stays within the default, however long its lease is.
        let seconds: UInt32 = InstanceTTL.longest(record.ttl, leaseMilliseconds: nil, default: defaultSeconds)
        let lease: Int64 = leases.milliseconds(slot: record.deadlineSlot) ?? Self.unknownLeaseMilliseconds
        return InstanceTTL.longest(seconds, leaseMilliseconds: lease, default: defaultSeconds)
    }

    /// Returns a record with that TTL and no lease. A record tracks only one lease, so an alias's target must give up
    /// its own before it is combined with the alias.
    func fixed(_ record: PlainRecord) -> PlainRecord {
        var fixed: PlainRecord = record
        fixed.ttl = seconds(of: record)
        fixed.deadlineSlot = LeaseDeadlines.none
        return fixed
    }
}
