import RegistryStore
import Replication

/// A replication frame. Each frame has only one encoding, and a registry must stay consistent when it acts on one.
struct FramePart: FuzzPart {
    var dictionary: [String] { ["/skydns/local/skydns/", #"{"host":"10.0.0.1"}"#] }

    func seeds() throws -> [[UInt8]] {
        try ["FrameTests", "RegistrationFrameTests"]
            .flatMap { try SeedFiles.literals(in: "ReplicationTests/\($0).swift") }
            .compactMap(SeedFiles.hex).filter { $0.first == 0xd0 }
    }

    func run(_ input: [UInt8]) throws {
        guard let frame = try? Frame(decoding: input) else { return }
        try checkEqual(frame.encoded(), input, "encoding of \(frame)")
        switch frame.body {
        case .delta(let operations): try withRegistry { $0.merge(operations) }
        case .page(let number, let page):
            try withRegistry { registry in
                var session = registry.beginSession(isRepair: number & 1 == 0, mayBuffer: number & 2 != 0)
                _ = try? registry.receive(page, in: &session)
            }
        case .want(let want):
            try withRegistry { registry in
                guard let context = CausalContext(checking: want.context, limits: registry.limits) else { return }
                var source = registry.openSync(to: context)
                _ = registry.nextPage(of: &source)
            }
        case .digest(let digest):
            try withRegistry {
                _ = $0.compare(with: ReplicaDigest(summary: digest.summary, origins: digest.origins ?? []))
            }
        default: break
        }
    }

    private func withRegistry(_ body: (Registry) -> Void) throws {
        let registry = try Registry.scratch()
        registry.startReplicating()
        body(registry)
        try registry.checkInvariants()
        // The node sends what it has accepted to other nodes, which must be able to read it.
        var source = registry.openSync(to: CausalContext(limits: registry.limits))
        if let page = registry.nextPage(of: &source) {
            _ = try Frame(decoding: Frame(.page(session: 1, page)).encoded())
        }
    }
}
