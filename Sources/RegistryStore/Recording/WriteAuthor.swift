import Synchronization

/// The request on whose behalf writes are made. All its changes form one entry of the history.
package final class WriteAuthor: Sendable {
    /// Each listener binds this for the requests that may write.
    @TaskLocal package static var current: WriteAuthor?

    /// The API's name, such as `http` or `consul`.
    package let api: String
    /// The client's IP address, or empty if it is unknown.
    package let client: String
    /// The ticket of an entry that the request continues, which only the history can verify.
    package let ticket: String?
    private let command = Atomic<Bool>(false)
    private let texts: Mutex<(subject: String, note: String)>
    private let entry = Atomic<Int64>(0)
    private let exit = Atomic<UInt8>(0)
    private let finished = Atomic<Bool>(false)

    package init(api: String, client: String?, subject: String? = nil, ticket: String? = nil) {
        self.ticket = ticket
        self.api = api
        self.client = client ?? ""
        texts = Mutex((subject ?? "", ""))
    }

    /// The holder of the request's credentials, or empty if they have no name.
    package var subject: String {
        get { texts.withLock { $0.subject } }
        set { texts.withLock { $0.subject = newValue } }
    }

    /// Why the request was made, such as `exit status 3`. Set it before the first write.
    package var note: String {
        get { texts.withLock { $0.note } }
        set { texts.withLock { $0.note = newValue } }
    }

    /// Whether the request is part of an operator's command, whose entry the history retains like a delete's.
    package var isCommand: Bool {
        get { command.load(ordering: .relaxed) }
        set { command.store(newValue, ordering: .relaxed) }
    }

    /// Other than 0 if the request deregisters an instance whose program has crashed.
    package var exitStatus: UInt8 { exit.load(ordering: .relaxed) }

    /// Sets `exitStatus` and `note`. Call it before the first write.
    package func reportCrash(exitStatus: UInt8) {
        exit.store(exitStatus, ordering: .relaxed)
        note = "exit status \(exitStatus)"
    }

    /// The number of the history entry, or 0 until the first change has been recorded.
    package var entryNumber: Int64 {
        get { entry.load(ordering: .relaxed) }
        set { entry.store(newValue, ordering: .relaxed) }
    }

    /// The entry's ID as clients see it, or nil if the request has none.
    package var entryID: String? { entryNumber == 0 ? nil : String(entryNumber, radix: 16) }

    /// Whether the request has ended. Later changes are not attributed to it.
    package var isFinished: Bool { finished.load(ordering: .relaxed) }

    package func finish() { finished.store(true, ordering: .relaxed) }

    /// Binds `current` for the last part of the request.
    package func finishing<Value: Sendable>(_ work: @Sendable () async -> Value) async -> Value {
        defer { finish() }
        return await Self.$current.withValue(self) { await work() }
    }
}
