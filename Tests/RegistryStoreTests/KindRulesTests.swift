import RegistryStore
import Testing

@Suite("The table of record kinds")
struct KindRulesTests {
    @Test("The stored names never change")
    func storedNames() {
        let rows = Namespace.Kind.allCases.map {
            "\(Unicode.Scalar($0.rawValue)) \($0.rules.etcdPath ?? "-") \($0.rules.redisName ?? "-")"
        }
        #expect(
            rows == [
                "r keys -", "d directories -", "s definitions -", "c consul -", "o settings -", "l - -",
                "h settings/health health", "p settings/policies policies", "u settings/records records",
                "w settings/updates updates", "x settings/revocations revocations",
            ])
    }

    @Test("A backup lists definitions first, and drains before policies")
    func backupOrder() {
        #expect(Namespace.Kind.backupRecords == [.definitions, .consul, .health, .policies, .records])
    }
}
