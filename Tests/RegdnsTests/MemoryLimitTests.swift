import RegistryService
import RegistryStore
import ServerRuntime
import Settings
import Testing

@testable import regdns

@Suite("Memory limit")
struct MemoryLimitTests {
    private func limit(_ text: String?, cgroup: Int? = nil) throws -> MemoryLimit {
        let flags = text.map { ["memory-limit": [$0]] } ?? [:]
        return try MemoryLimit(SettingValues(.server, flags: flags, environment: [:]), cgroupLimit: cgroup)
    }

    @Test(
        "Sizes have binary or decimal units",
        arguments: [
            ("256MiB", 256 << 20), ("256Mi", 256 << 20), ("1.5 gib", 3 << 29), ("500MB", 500_000_000),
            ("100000000", 100_000_000), ("off", nil), ("false", nil),
        ] as [(String, Int?)])
    func sizes(text: String, bytes: Int?) throws { #expect(try limit(text, cgroup: 4 << 30).bytes == bytes) }

    @Test(
        "Malformed, ambiguous and small sizes are errors",
        arguments: ["256M", "MiB", "-1GiB", "1e9", "1.2.3GiB", "99999999999TiB", "63MiB", "256", "0", "true"])
    func invalid(text: String) { #expect(throws: UserError.self) { try limit(text) } }

    @Test("The default follows the cgroup, and a limit above the cgroup's is a warning")
    func cgroupDefault() throws {
        #expect(try limit(nil).bytes == nil)
        #expect(try limit(nil, cgroup: 256 << 20).text == "230MiB (90% of the cgroup's 256MiB)")
        #expect(try limit(nil, cgroup: 64 << 20).warning == nil)
        let small = try limit(nil, cgroup: 32 << 20)
        #expect(small.bytes == MemoryPlan.minLimit && small.warning != nil)
        #expect(try limit("1GiB", cgroup: 256 << 20).warning != nil)
    }

    private static let v2Mount = "30 25 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw"
    private static let v1Mounts = """
        37 36 0:33 /docker/c1 /cg/cpu rw - cgroup cgroup rw,cpu
        40 36 0:36 /docker/c1 /cg/mem\\040ory rw - cgroup cgroup rw,memory
        46 36 0:42 / /cg/unified rw - cgroup2 cgroup2 rw
        """
    private static let v1Groups = "4:memory:/docker/c1\n1:cpu:/docker/c1\n0::/"

    @Test(
        "The lowest limit of the cgroup and its ancestors applies",
        arguments: [
            (v2Mount, "0::/", ["/cg/memory.max": "100\n"], 100),
            (v2Mount, "0::/a/b", ["/cg/a/b/memory.max": "max\n", "/cg/a/memory.max": "200\n"], 200),
            (v2Mount, "0::/a:b", ["/cg/a:b/memory.max": "300\n", "/cg/a:b/memory.high": "250\n"], 250),
            (v2Mount, "0::/a", ["/cg/a/memory.max": "max\n", "/cg/b/memory.max": "1\n"], nil),
            (v2Mount, "0::/../a", ["/cg/memory.max": "100\n"], nil),
            (v1Mounts, v1Groups, ["/cg/mem ory/memory.limit_in_bytes": "400\n"], 400),
            (v1Mounts, v1Groups, ["/cg/mem ory/memory.stat": "rss 1\nhierarchical_memory_limit 500\nswap 2\n"], 500),
            (v1Mounts, v1Groups, ["/cg/mem ory/memory.limit_in_bytes": "9223372036854771712\n"], nil),
            ("1 2 - cgroup2\n\n-", "garbage", [:], nil),
        ] as [(String, String, [String: String], Int?)])
    func cgroups(mounts: String, groups: String, files: [String: String], expected: Int?) {
        let all = files.merging(["/proc/self/mountinfo": mounts, "/proc/self/cgroup": groups]) { $1 }
        #expect(Cgroup.memoryLimit { all[$0] } == expected)
    }

    @Test("The parts fit in the limit, and none is larger than without a limit", arguments: [64, 230, 1_024, 65_536])
    func division(mebibytes: Int) {
        let plan = MemoryPlan(limit: mebibytes << 20)
        let shares = MemoryShare.allCases.map(plan.bytes(for:))
        #expect(shares.reduce(plan.registryBytes, +) <= mebibytes << 20 - 32 << 20)
        #expect(plan.registryBytes > mebibytes << 20 / 10)
        for share in MemoryShare.allCases {
            #expect((1...MemoryPlan.unlimited.bytes(for: share)).contains(plan.bytes(for: share)))
        }
        #expect(MemoryPlan(limit: plan.limit, unused: [.sync]).registryBytes > plan.registryBytes)
        #expect(MemoryPlan(limit: plan.limit, copies: [.zoneSnapshots]).registryBytes < plan.registryBytes)
    }

    @Test("Without a limit, or with a very large one, the store has its default sizes")
    func defaults() {
        #expect(RegistryLimits(.unlimited).ceilings == nil && RegistryLimits(.unlimited).journalBytes == nil)
        let (large, usual) = (RegistryLimits(MemoryPlan(limit: 1 << 40)), RegistryLimits())
        #expect(large.maxMemoryBytes == usual.maxMemoryBytes && large.feedBytes == usual.feedBytes)
        #expect(large.tombstoneBytes == usual.tombstoneBytes && large.bulkLoadBytes == usual.bulkLoadBytes)
    }
}
