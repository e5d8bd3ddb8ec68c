import RegistryStore

@testable import Replication

/// A fake `LeaseBook`. `describe` reports every requested lease as due.
struct TestBook: LeaseBook {
    var all: [LeaseInfo] = []

    func homes() -> [String] { Set(all.map(\.home)).sorted() }

    func leases(countedBy home: String) -> [LeaseInfo] { all.filter { $0.home == home } }

    func describe(_ ids: [LeaseID], countedBy home: String) -> [DueLease] {
        leases(countedBy: home).filter { ids.contains($0.id) }
            .map { DueLease(id: $0.id, namespace: .default, service: nil, serviceCount: 0) }
    }

    func lease(_ id: LeaseID) -> LeaseInfo? { all.first { $0.id == id } }
}

extension LeaseKeeper {
    /// Runs a step against a fake registry with these leases.
    mutating func step(_ event: LeaseEvent, now: Moment, _ leases: [LeaseInfo] = []) -> [LeaseEffect] {
        step(event, now: now, book: TestBook(all: leases))
    }
}
