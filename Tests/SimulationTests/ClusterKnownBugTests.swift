import Simulation
import Testing

/// Scenarios in which regdns gives a wrong answer. After a fix, move the scenario to `ClusterRegressionTests`.
struct ClusterKnownBugTests {
    @Test("H1 reports a bridged backend whose home is mistaken", arguments: scenarios.keys.sorted())
    func replay(name: String) async throws {
        let scenario = try #require(Self.scenarios[name].flatMap(ClusterScenario.init(text:)))
        let violation = try #require(try await ClusterRunner.run(scenario).violation)
        #expect(violation.invariant == .health)
    }

    static let scenarios = [
        "a bridge host restarts without its name and its data": """
        seed=139219650236471 nodes=4 tick=100 latency=40000 jitter=50 warmup=6000 chaos=46000 tombstones=86400 \
        page=3 queue=8388608 rate=65536 renewing=1 putting=0 permanent=0 granted=0 contested=0 lease=6000 \
        actions=150 writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 sourced=0 \
        timing=fast serf=false sealed=false disk=false varied=true consul=true \
        faults=crash@20109+16846:0,0,0;rename@36954+2:0,0,0
        """,
        "a clone's original returns without its data": """
        seed=261033385717753 nodes=3 tick=100 latency=150 jitter=50 warmup=6000 chaos=15110 tombstones=86400 \
        page=1024 queue=1500 rate=3000 renewing=0 putting=0 permanent=0 granted=0 contested=0 lease=15000 actions=60 \
        writers=1 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 sourced=0 \
        timing=local serf=false sealed=false disk=true varied=true consul=true faults=clone@12063+7977:1,0,0;\
        crash@17441+3669:0,0,0
        """,
        "a clone's original returns under a new name": """
        seed=261033385719043 nodes=4 tick=75 latency=500 jitter=50 warmup=6000 chaos=56000 tombstones=86400 page=3 \
        queue=8388608 rate=65536 renewing=1 putting=0 permanent=0 granted=0 contested=0 lease=15000 actions=10 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 sourced=0 \
        timing=local serf=false sealed=false disk=true varied=true consul=true faults=clone@31158+6657:3,0,0;\
        leave@36815+9000:0,0,0;rename@45814+2:0,0,0
        """,
    ]
}
