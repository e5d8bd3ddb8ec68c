package import HTTPServer

/// Sets the properties of operations that are already in the table, by their names.
extension RouteTable<Operation> {
    /// Declares what the operations read.
    package mutating func declare(_ names: String..., reading reads: Operation.Reads) {
        updateTargets { names.contains($0.name) ? $0.reading(reads) : $0 }
    }

    /// Declares the reads that clients make in order to write. They work as usual before the node has synced with a
    /// peer, as writes do.
    package mutating func declare(
        readsBeforeWrites names: String..., where condition: @escaping @Sendable (HTTPCall) -> Bool = { _ in true }
    ) {
        updateTargets { names.contains($0.name) ? $0.mayDeny(where: condition) : $0 }
    }

    /// Declares writes whose handlers may start on an event loop, under the rules of `Deferred.startedImmediately`.
    package mutating func declare(shortWrites names: String...) {
        updateTargets { names.contains($0.name) ? $0.shortWrite : $0 }
    }

    /// Declares that the operations return the instances of a service, so that their callers are its clients.
    package mutating func declare(
        _ names: String..., readingService service: @escaping Operation.ReadService, isAlias: Bool = false
    ) {
        updateTargets { names.contains($0.name) ? $0.readingService(service, isAlias: isAlias) : $0 }
    }

    /// Declares that scoped tokens may call the operations.
    package mutating func declare(_ names: [String], scopedTokens: Operation.ScopedTokens) {
        updateTargets { names.contains($0.name) ? $0.with(scopedTokens: scopedTokens) : $0 }
    }

    /// Declares that the operations register an instance or a check, so that their errors are logged.
    package mutating func declare(_ names: String..., registering service: RejectionLog.ServiceName) {
        updateTargets { names.contains($0.name) ? $0.registering(service) : $0 }
    }
}
