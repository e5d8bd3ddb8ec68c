import APISupport
import DNSWire
import HTTPServer
import RegistryStore

extension TransferAPI {
    /// Returns the write that imports or restores a dynamic record. Throws if its name has too many records.
    func put(_ record: DynamicRecord, in tenant: Namespace) throws(APIError) -> Intent {
        let (namespace, keys) = (tenant.with(.records), DynamicRecord.keyRange(of: record.owner))
        let count = registry.range(namespace: namespace, lower: keys.lower, upper: keys.upper, limit: 1).totalCount
        guard count < DynamicRecord.maxPerName || registry.entry(namespace: namespace, key: record.key) != nil else {
            throw APIError(
                .forbidden, Self.failure.message,
                detail: "\(record.owner) has reached its limit of \(DynamicRecord.maxPerName) records")
        }
        return record.put(in: tenant)
    }
}
