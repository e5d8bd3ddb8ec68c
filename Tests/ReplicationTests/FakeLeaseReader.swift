import RegistryStore

@testable import Replication

/// A fake `LeaseReader`. `describe` reports every requested lease as due.
struct FakeLeaseReader: LeaseReader {
    var all: [LeaseInfo] = []

    func ownerNodes() -> [String] { Set(all.map(\.ownerNode)).sorted() }

    func leases(ownedBy ownerNode: String) -> [LeaseInfo] { all.filter { $0.ownerNode == ownerNode } }

    func describe(_ ids: [LeaseID], ownedBy ownerNode: String) -> [DueLease] {
        leases(ownedBy: ownerNode).filter { ids.contains($0.id) }
            .map { DueLease(id: $0.id, namespace: .default, service: nil, serviceCount: 0) }
    }

    func lease(_ id: LeaseID) -> LeaseInfo? { all.first { $0.id == id } }
}

extension LeaseManager {
    /// Runs a step against a fake registry with these leases.
    mutating func step(_ event: LeaseEvent, now: Moment, _ leases: [LeaseInfo] = []) -> [LeaseEffect] {
        step(event, now: now, leaseReader: FakeLeaseReader(all: leases))
    }
}
