import RegistryStore

extension SyncStreams {
    /// Serves an inbound sync stream until the peer closes it. Call this from `GossipApplication.serve`.
    package func serve(_ stream: GossipStream) async {
        do {
            guard let node = try beginStream() else { return }
            defer { endStream() }
            let watchdog = SyncWatchdog(settings, environment)
            try await watchdog.run { [self] in try await handle(stream, of: node, watchdog) }
        } catch {
            recordFailure(SyncStreamError(error), peer: stream.peer)
        }
    }

    private func handle(_ stream: GossipStream, of node: GossipNode, _ watchdog: SyncWatchdog) async throws {
        let hello = try SyncHandshake.read(stream.first)
        let isSealed = !hello.publicKey.isEmpty
        if !isSealed, node.verifiesIncoming, try await !node.keys().isEmpty { throw SyncStreamError.plainRefused }
        let handshake = makeHandshake(isSealed: isSealed)
        let ciphers = try handshake.agree(with: stream.first, isDialler: false, label: node.label)
        try await stream.answer(handshake.bytes)
        let link = link(stream, ciphers, maxMessageBytes: settings.wantBytes, watchdog)
        // Take a session slot only for a valid sync request (`WantFrame`), which someone replaying a hello cannot
        // produce.
        while let frame = try await link.receive() {
            switch frame.body {
            case .want(let want): try await serveSession(want, isRepair: frame.extensions.contains(.repair), over: link)
            case .request(let topic, let body): try await respond(to: topic, body, over: link)
            default: throw SyncStreamError.unexpected(frame.name)
            }
        }
    }

    /// Serves one session. Each page is built only when the stream is writable.
    private func serveSession(_ want: WantFrame, isRepair: Bool, over link: SyncLink) async throws {
        guard let context = CausalContext(checking: want.context, limits: registry.limits) else {
            throw SyncStreamError.badContext
        }
        if let bye = beginSession() { return try await link.send(Frame(.bye(bye))) }
        let start = environment.clock.monotonicMilliseconds()
        var end: SyncEnd?
        defer {
            endSession(after: environment.clock.monotonicMilliseconds() &- start) { side in
                switch end {
                case .complete: side.completed += 1
                case .void: side.void += 1
                case nil: side.aborted += 1
                }
            }
        }
        var source = registry.openSync(to: context, isRepair: isRepair)
        while let page = registry.nextPage(
            of: &source, maxOperations: settings.pageOperations, maxBytes: settings.pageBytes)
        {
            try await link.send(Frame(.page(session: want.session, page)))
            end = page.end
            count { counters in
                counters.served.pages += 1
                counters.served.operations += page.operations.count
                counters.served.resets += page.opening?.context != nil ? 1 : 0
                if case .repair = page.opening { counters.served.repairs += 1 }
            }
            // `send` does not suspend while the peer keeps up, and the pool may have only one or two threads.
            await Task.yield()
        }
    }
}
