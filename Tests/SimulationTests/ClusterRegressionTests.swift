import Simulation
import Testing

/// Scenarios that once failed. They are written out, because what a seed draws changes with the simulator.
struct ClusterRegressionTests {
    @Test("A scenario that once failed violates no invariant", arguments: scenarios.keys.sorted())
    func replay(name: String) async throws {
        let scenario = try #require(Self.scenarios[name].flatMap(ClusterScenario.init(text:)))
        #expect(try await ClusterRunner.run(scenario).violation == nil)
    }

    private static let noClients = "renewing=0 putting=0 permanent=0 granted=0 contested=0"

    static let scenarios = [
        "a client renews at a node that missed its last write": """
        seed=43910868189359 nodes=4 tick=100 latency=150 jitter=10 warmup=6000 chaos=68000 tombstones=86400 \
        page=1024 queue=8388608 rate=65536 renewing=5 putting=1 permanent=1 granted=1 contested=0 lease=6000 \
        actions=60 preservation=2000 preservedmax=8000 timing=fast serf=false sealed=true disk=true \
        faults=split@23978+7266:0,2,7;pause@32028+3031:0,3,0;split@33907+12520:0,2,14;late@48180+8157:3,1,1769;\
        split@48765+10259:3,0,10
        """,
        "a node amends an entry whose tombstone has expired": """
        seed=159799868123552 nodes=3 tick=75 latency=2000 jitter=50 warmup=6000 chaos=83000 tombstones=28 page=1 \
        queue=8388608 rate=65536 renewing=1 putting=3 permanent=4 granted=2 contested=0 lease=15000 actions=60 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 timing=fast \
        serf=false sealed=false disk=true varied=true consul=true \
        faults=babble@0+149000:0,0,5;loss@0+89000:0,0,30;leave@22332+29026:1,0,0;leave@36022+6540:1,2,0;\
        cut@40544+13904:0,1,0;leave@40766+12213:1,2,0;cut@72200+5480:0,1,0
        """,
        "a clock is further ahead than tombstones are retained": """
        seed=173733691768684 nodes=3 tick=100 latency=500 jitter=100 warmup=6000 chaos=69000 tombstones=23 page=3 \
        queue=1500 rate=65536 renewing=4 putting=1 permanent=3 granted=0 contested=0 lease=15000 actions=60 \
        writers=7 preservation=0 preservedmax=20000 timing=fast serf=false sealed=false disk=true \
        faults=offset@0+75000:1,0,87196;offset@0+75000:2,0,1688;pause@26909+18704:2,1,0;pause@29624+2248:2,1,0;\
        isolate@35387+11221:2,1,0;leave@35495+1725:1,0,0;ring@58511+3079:1,2,0;ring@58892+5587:1,2,0;\
        isolate@70902+736:2,1,0
        """,
        "clock skew orders a delete after a later put": """
        seed=75459118127953 nodes=4 tick=50 latency=10000 jitter=10 warmup=6000 chaos=60000 tombstones=86400 page=16 \
        queue=8388608 rate=65536 renewing=8 putting=7 permanent=2 granted=2 contested=2 lease=15000 actions=10 \
        writers=7 preservation=4000 preservedmax=8000 timing=fast serf=false sealed=false disk=true \
        faults=flip@0+66000:0,0,2;offset@0+66000:0,0,1807;offset@0+66000:2,0,-2158;isolate@16958+27126:0,3,0;\
        ring@25153+14164:1,3,0;silence@29037+18044:2,0,1;gone@30268+26448:3,1,0;cut@30401+18057:0,1,0;\
        isolate@34777+27485:2,0,0
        """,
        "clock skew favors a put with an earlier lease": """
        seed=1 renewing=0 putting=0 permanent=0 contested=0 granted=6 actions=900 chaos=12000 \
        faults=offset@0+20000:0,0,4500;isolate@15000+5000:0,0,0
        """,
        "a node whose clock is wrong has an open confirmation request": """
        seed=1020 nodes=3 tick=100 latency=10000 jitter=50 warmup=6000 chaos=50000 tombstones=86400 page=16 \
        queue=8388608 rate=65536 renewing=8 putting=4 permanent=3 granted=1 contested=0 lease=6000 actions=150 \
        writers=7 preservation=2000 preservedmax=20000 checked=4 timing=local serf=false sealed=false disk=true \
        varied=true faults=babble@0+116000:0,0,5;offset@0+56000:0,0,35547;cut@6761+10628:1,0,0;\
        pause@7508+25003:2,1,0;cut@19715+23569:1,0,0;pause@23480+5971:2,0,0;isolate@26063+14308:2,1,0;\
        leave@28506+1977:2,0,0;pause@29131+11520:1,0,0;leave@33486+16135:0,1,0;stop@35785+1022:0,2,0;\
        stop@38885+16041:0,1,0;cut@45558+1305:2,1,0;stop@49227+3244:0,2,1
        """,
        "a client reports a failure to a node that has just returned":
            "seed=7 \(noClients) checked=1 consul=true faults=isolate@30000+35000:2,0,0",
        "a cut-off node starts to deregister a passing service":
            "seed=6 \(noClients) checked=1 consul=true faults=isolate@30000+35000:2,0,0",
        "a cut-off node expires a TTL check":
            "seed=27 \(noClients) checked=1 consul=true warmup=6000 chaos=61000 faults=isolate@30000+35000:2,0,0",
        "an outage is shorter than failure detection":
            "seed=4 \(noClients) checked=6 timing=lan faults=isolate@20000+4000:0,0,0",
        "a cut-off node's copy has no deregistration lease": """
        seed=7330 nodes=3 tick=50 latency=500 jitter=100 warmup=6000 chaos=40000 tombstones=86400 page=1024 \
        queue=8388608 rate=65536 renewing=1 putting=0 permanent=0 granted=0 contested=0 lease=6000 actions=150 \
        writers=7 preservation=4000 preservedmax=20000 checked=6 seeds=64 metadata=0 origins=4096 timing=local \
        serf=false sealed=false disk=true varied=true consul=true \
        faults=drift@0+46000:0,0,-184;offset@0+46000:0,0,10;offset@0+46000:1,0,-1707;\
        isolate@6302+15398:2,0,0;cut@8984+7581:0,1,0;split@9100+12759:1,0,5;\
        silence@13074+23767:2,0,0;ring@18407+10644:1,2,0;isolate@21653+19613:0,2,0;\
        isolate@22206+1444:1,2,0;cut@23191+6735:1,0,0
        """,
        "a request for missing operations arrives twice": """
        seed=9050 nodes=4 tick=50 latency=150 jitter=10 warmup=6000 chaos=87000 tombstones=41 page=1 queue=8388608 \
        rate=3000 renewing=3 putting=4 permanent=1 granted=2 contested=0 lease=6000 actions=60 writers=7 \
        preservation=0 preservedmax=20000 checked=6 seeds=64 metadata=0 origins=4096 timing=local serf=true \
        sealed=false disk=true varied=true consul=true \
        faults=duplicate@0+93000:0,0,23;isolate@17332+14806:2,3,0;split@31457+8757:3,1,14;\
        isolate@53837+15117:1,0,0;split@70901+20515:0,3,11
        """,
        "an agent is declared dead as its link returns": """
        seed=9490 nodes=4 tick=100 latency=150 jitter=100 warmup=6000 chaos=33000 tombstones=86400 page=1 \
        queue=8388608 rate=65536 renewing=3 putting=3 permanent=1 granted=0 contested=2 lease=15000 actions=30 \
        writers=7 preservation=0 preservedmax=20000 checked=6 seeds=64 metadata=0 origins=4096 timing=lan \
        serf=false sealed=false disk=true varied=true consul=true \
        faults=duplicate@0+39000:0,0,31;isolate@12505+11068:3,1,0;oldDisk@16800+12538:2,0,0;\
        isolate@18493+10961:1,2,0;isolate@28278+10585:1,0,0
        """,
        "a syncing node briefly loses one of its two peers": """
        seed=21718 nodes=3 tick=50 latency=40000 jitter=10 warmup=6000 chaos=22666 tombstones=86400 page=3 \
        queue=8388608 rate=65536 renewing=4 putting=5 permanent=4 granted=1 contested=2 lease=15000 actions=60 \
        writers=7 preservation=4000 preservedmax=8000 checked=0 seeds=64 metadata=0 origins=4096 timing=fast \
        serf=false sealed=false disk=false varied=false consul=false \
        faults=duplicate@0+28666:0,0,6;late@7294+21372:0,2,1151;silence@11467+17199:0,0,1;crash@15018+679:0,1,0;\
        crash@16476+5655:2,0,0;pause@18373+4155:0,1,0
        """,
        "a client moves a drained instance while a clock is ahead": """
        seed=60194 nodes=3 tick=100 latency=500 jitter=100 warmup=6000 chaos=83000 tombstones=86400 page=1 \
        queue=8388608 rate=65536 renewing=4 putting=2 permanent=4 granted=1 contested=2 lease=15000 actions=150 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 timing=lan serf=false \
        sealed=false disk=false varied=true consul=true \
        faults=offset@0+89000:1,0,79953;pause@6711+2371:0,1,0;stop@23994+9998:0,1,1;pause@31870+2312:1,0,0;\
        isolate@48082+7265:0,2,0
        """,
        "a node whose clock is wrong takes over during a restart": """
        seed=70332 nodes=4 tick=75 latency=10000 jitter=100 warmup=6000 chaos=52000 tombstones=86400 page=3 \
        queue=8388608 rate=65536 renewing=0 putting=0 permanent=0 granted=0 contested=0 lease=6000 actions=150 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 timing=fast \
        serf=false sealed=false disk=false varied=true consul=true \
        faults=offset@0+58000:1,0,88455;stop@28174+2185:2,3,1;leave@53272+3035:3,0,0
        """,
        "the clocks of two witnesses are wrong": """
        seed=70332 nodes=4 tick=75 latency=10000 jitter=100 warmup=6000 chaos=10270 tombstones=86400 page=3 \
        queue=8388608 rate=65536 renewing=0 putting=0 permanent=0 granted=0 contested=0 lease=6000 actions=150 \
        writers=0 preservation=0 preservedmax=20000 checked=2 seeds=64 metadata=0 origins=4096 timing=fast \
        serf=false sealed=false disk=false varied=true consul=false \
        faults=offset@0+16270:0,0,2328;offset@0+16270:1,0,88455;offset@0+16270:2,0,-2848
        """,
        "a former successor receives a heartbeat just before its deadline": """
        seed=156409131465471 nodes=4 tick=100 latency=40000 jitter=10 warmup=6000 chaos=52000 tombstones=86400 \
        page=1024 queue=8388608 rate=65536 renewing=3 putting=0 permanent=0 granted=0 contested=1 lease=6000 \
        actions=10 writers=0 preservation=2000 preservedmax=20000 checked=2 seeds=64 metadata=0 origins=4096 \
        timing=fast serf=false sealed=false disk=false varied=true consul=false \
        faults=silence@19906+25723:1,0,0;stop@21480+28960:1,3,1;stop@24403+20606:0,2,0;ring@30779+19092:1,2,0
        """,
        "a drain's amendment arrives before its record": """
        seed=156409131465706 nodes=3 tick=75 latency=150 jitter=50 warmup=6000 chaos=38000 tombstones=86400 page=16 \
        queue=8388608 rate=65536 renewing=1 putting=3 permanent=0 granted=0 contested=1 lease=6000 actions=60 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 timing=fast \
        serf=false sealed=false disk=true varied=true consul=true \
        faults=cut@14567+26695:2,0,0;oldDisk@15699+9267:1,0,0;crash@18657+4055:0,2,0;leave@23966+2228:0,1,0;\
        leave@26706+15442:1,2,0;leave@40770+3230:2,0,0
        """,
        "an isolated runner returns before its next probe": """
        seed=156409131466037 nodes=5 tick=100 latency=150 jitter=50 warmup=6000 chaos=28666 tombstones=86400 page=16 \
        queue=8388608 rate=65536 renewing=0 putting=0 permanent=0 granted=0 contested=0 lease=15000 actions=60 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 timing=fast \
        serf=false sealed=false disk=false varied=true consul=false \
        faults=cut@18282+1759:0,1,0;isolate@25603+9063:0,3,0
        """,
        "a runner has not yet noticed that its backend is back": """
        seed=238509017502315 nodes=7 tick=50 latency=150 jitter=100 warmup=6000 chaos=22666 tombstones=86400 page=16 \
        queue=8388608 rate=65536 renewing=2 putting=0 permanent=4 granted=2 contested=1 lease=15000 actions=10 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 timing=fast \
        serf=false sealed=false disk=true varied=true consul=true \
        faults=late@12160+13766:1,6,1465;leave@13506+10162:1,4,0;ring@13533+12228:3,2,0;leave@15447+7282:0,0,0;\
        late@16168+3458:3,2,934;slow@17800+591:4,3,322;jump@23782+2487:2,0,-90000
        """,
        "a lease ends while its owner is joining": """
        seed=18 nodes=4 tick=75 latency=10000 jitter=100 warmup=6000 chaos=32000 tombstones=86400 page=1 \
        queue=8388608 rate=3000 renewing=2 putting=5 permanent=3 granted=0 contested=1 lease=9000 actions=30 \
        writers=7 preservation=6000 preservedmax=8000 checked=0 seeds=64 metadata=0 origins=4096 timing=fast \
        serf=false sealed=true disk=true varied=false consul=false \
        faults=babble@0+98000:0,0,5;flip@0+38000:0,0,4;silence@11777+22325:3,0,0;outage@13450+3000:0,0,0;\
        split@14693+14833:3,1,8;crash@21791+14483:0,2,0
        """,
        "equal writes and deletes at different nodes": "seed=1 writers=7",
        "equal writes and deletes during a partition": "seed=2 writers=14 faults=split@20000+30000:0,0,1",
        "health changes and drains during a partition": "seed=6 writers=7 checked=3 faults=split@20000+40000:0,0,1",
        "a node that runs checks fails for good": "seed=7 nodes=4 writers=7 checked=6 faults=gone@50000+1000:1,0,0",
        "a node amends entries before it finds its cluster again": """
        seed=1 tick=50 latency=150 jitter=10 warmup=6000 chaos=70000 tombstones=20 page=16 renewing=5 putting=4 \
        permanent=0 granted=2 contested=2 lease=6000 checked=12 faults=stop@8000+50000:0,0,0;isolate@57000+18000:0,0,0
        """,
        "a node is rebuilt from a disk that has its own leases": """
        seed=226 latency=150 jitter=100 warmup=6000 chaos=54000 page=1 renewing=6 putting=2 contested=2 actions=10 \
        writers=7 preservation=4000 timing=local serf=true faults=flip@0+60000:0,0,4;loss@0+60000:0,0,20;\
        silence@27635+21692:1,0,0;clone@27950+9626:1,0,0;late@29108+1406:0,2,1745;isolate@37575+15000:1,0,0
        """,
        "a runner returns with a wrong clock": """
        seed=54529535076336 nodes=3 tick=50 latency=500 jitter=100 warmup=6000 chaos=73000 tombstones=30 page=3 \
        queue=8388608 rate=65536 renewing=3 putting=0 permanent=4 granted=2 contested=0 lease=6000 actions=60 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 sourced=4 timing=fast \
        serf=false sealed=true disk=false varied=true consul=true faults=babble@0+139000:0,0,5;\
        duplicate@0+79000:0,0,26;offset@0+79000:0,0,25372;pause@16104+2069:2,0,0;late@24547+676:1,2,1836;\
        ring@24741+21934:2,0,0;crash@25132+14515:0,2,0;cut@27005+1932:2,1,0;crash@28226+13938:0,2,0;\
        pause@29011+8930:0,1,0;ring@29784+26413:0,1,0;readdress@39646+2:0,0,0;late@40369+16919:2,1,2090;\
        readdress@42163+2:0,0,0;leave@42681+6885:2,0,0;ring@49709+8292:2,1,0;leave@57398+6885:0,0,0;\
        pause@58660+2455:2,0,0;crash@63395+2039:1,2,0;cut@64883+994:0,2,0;readdress@65433+2:1,0,0;\
        late@67014+5875:0,2,1819;leave@72115+6885:1,0,0;readdress@78999+2:1,0,0
        """,
        "an inquiry awaits a node that was renamed": """
        seed=162433173773115 nodes=5 tick=50 latency=2000 jitter=100 warmup=6000 chaos=71000 tombstones=44 page=1024 \
        queue=8388608 rate=65536 renewing=2 putting=3 permanent=4 granted=1 contested=1 lease=9000 actions=150 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 sourced=4 timing=fast \
        serf=false sealed=false disk=false varied=true consul=true faults=drift@0+77000:0,0,1;drift@0+77000:1,0,197;\
        drift@0+77000:4,0,-412;duplicate@0+77000:0,0,13;stop@22524+5141:2,4,0;ring@23791+14489:0,1,0;\
        jump@29601+14141:0,3,90000;split@34088+2561:2,1,18;ring@37832+3121:0,2,0;jump@48944+2811:3,1,-90000;\
        pause@50236+2594:1,3,0;leave@50373+3071:2,0,0;split@52583+15823:2,3,27;rename@53443+2:2,0,0;\
        split@54101+18498:0,1,9;leave@56262+3071:1,0,0;pause@58564+10255:3,1,0;rename@59332+2:1,0,0;\
        leave@62151+3071:0,0,0;rename@65221+2:0,0,0;leave@68040+3071:3,0,0;rename@71110+2:3,0,0;leave@73929+3071:4,0,0
        """,
        "no peer responds after a short stall": """
        seed=221291531349243 nodes=7 tick=100 latency=40000 jitter=50 warmup=6000 chaos=50000 tombstones=86400 \
        page=16 queue=8388608 rate=65536 renewing=5 putting=1 permanent=2 granted=2 contested=0 lease=9000 \
        actions=150 writers=7 preservation=0 preservedmax=20000 checked=0 seeds=64 metadata=0 origins=4096 sourced=4 \
        timing=fast serf=false sealed=false disk=true varied=false consul=false faults=babble@0+116000:0,0,5;\
        pause@15302+17414:5,6,0;oldDisk@18267+19134:6,0,0;late@22343+27513:4,6,1916;pause@24955+694:3,5,0;\
        late@29147+2574:3,4,1897;ring@34728+5708:3,2,0;readdress@37400+2:6,0,0;pause@53476+240:0,1,0;\
        ring@54550+930:0,2,0
        """,
        "a slow clock on a node without peers": """
        seed=139219650236774 nodes=2 tick=100 latency=2000 jitter=10 warmup=6000 chaos=40000 tombstones=86400 \
        page=16 queue=8388608 rate=3000 renewing=0 putting=0 permanent=0 granted=0 contested=0 lease=15000 \
        actions=30 writers=0 preservation=0 preservedmax=20000 checked=0 seeds=64 metadata=0 origins=4096 sourced=0 \
        timing=local serf=false sealed=false disk=false varied=true consul=false \
        faults=drift@0+46000:1,0,-110;stop@8829+25848:1,0,1;slow@24448+17644:0,1,342;readdress@34676+2:1,0,0
        """,
        "an isolated node loses an agent before its last peer": """
        seed=139219650236999 nodes=3 tick=50 latency=150 jitter=100 warmup=6000 chaos=45333 tombstones=86400 page=1 \
        queue=8388608 rate=65536 renewing=1 putting=4 permanent=2 granted=0 contested=2 lease=9000 actions=60 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 sourced=4 timing=lan \
        serf=false sealed=false disk=false varied=true consul=true \
        faults=flip@0+51333:0,0,5;offset@0+51333:0,0,2171;isolate@36076+5963:0,2,0
        """,
        "a write and its key's delete are apart for longer than tombstones last": """
        seed=261033385718389 nodes=6 tick=100 latency=150 jitter=10 warmup=6000 chaos=71000 tombstones=23 page=3 \
        queue=8388608 rate=65536 renewing=6 putting=0 permanent=2 granted=0 contested=0 lease=15000 actions=60 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 sourced=0 \
        timing=local serf=false sealed=false disk=true varied=true consul=true faults=stop@8965+3306:0,4,1;\
        split@32602+28974:4,5,29
        """,
        "a node is listed again just before it restarts": """
        seed=261033385718426 nodes=7 tick=50 latency=150 jitter=10 warmup=6000 chaos=57000 tombstones=86400 page=1 \
        queue=8388608 rate=65536 renewing=3 putting=0 permanent=0 granted=1 contested=2 lease=9000 actions=150 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 sourced=1 timing=fast \
        serf=false sealed=false disk=false varied=true consul=true faults=split@6254+7742:4,1,9;\
        split@11297+20781:5,3,19;stop@11675+20683:4,2,0;clone@24923+7678:2,1,0;stop@24941+2483:6,1,0;\
        readdress@27423+2:6,0,0;readdress@32357+2:4,0,0
        """,
        "a runner restarts during a partition, and knows nothing of the other side": """
        seed=261033385718794 nodes=4 tick=100 latency=10000 jitter=10 warmup=6000 chaos=48000 tombstones=86400 \
        page=16 queue=8388608 rate=3000 renewing=1 putting=0 permanent=0 granted=0 contested=0 lease=6000 actions=60 \
        writers=7 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 sourced=0 \
        timing=local serf=false sealed=false disk=false varied=true consul=true faults=leave@11385+1811:1,2,0;\
        crash@15691+18481:3,0,0;split@19286+24582:1,3,11;leave@39946+779:0,3,0
        """,
        "an expiry is on its way when the run is due to end": """
        seed=276210834891342 nodes=7 tick=75 latency=40000 jitter=100 warmup=6000 chaos=32000 tombstones=86400 \
        page=16 queue=8388608 rate=65536 renewing=0 putting=0 permanent=0 granted=0 contested=0 lease=9000 \
        actions=60 writers=0 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 sourced=0 \
        timing=local serf=false sealed=false disk=true varied=true consul=true faults=oldDisk@11516+3792:1,0,0
        """,
        "a clone restarts before it meets its original": """
        seed=165541331505532 nodes=3 tick=100 latency=10000 jitter=10 warmup=6000 chaos=51000 tombstones=86400 \
        page=16 queue=1500 rate=65536 renewing=0 putting=0 permanent=1 granted=1 contested=0 lease=15000 actions=150 \
        writers=3 preservation=0 preservedmax=20000 checked=4 seeds=64 metadata=0 origins=4096 sourced=0 timing=fast \
        serf=false sealed=false disk=true varied=true consul=false faults=clone@12485+9233:1,0,0;\
        pause@17125+29807:0,2,0;split@25399+27537:1,2,1;isolate@30194+21868:2,1,0;outage@31141+3000:0,0,0;\
        leave@38797+5218:2,0,0
        """,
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
        "all disks are a month old": "seed=3 writers=7 faults=outage@64000+3000:0,0,0",
        "one old disk among current ones": "seed=4 writers=7 faults=oldDisk@40000+25000:0,0,0",
        "empty nodes join a node with an old disk": """
        seed=5 writers=7 faults=crash@44999+22000:1,0,0;crash@44999+22000:2,0,0;outage@45000+3000:0,0,0
        """,
    ]
}
