import Basics
import Glibc
import RegistryClient
import ServerRuntime
import Settings
import Synchronization
import UnixSignals

/// The event loop of `regdns run`: it registers the instance, starts the program, and stops both in the right order.
struct ProgramSupervisor {
    private enum Phase {
        /// Waiting for the first registration attempt, so that an invalid registration never starts the program.
        case registering
        case running
        /// Deregistering, and then waiting for cached DNS responses to expire.
        case draining
        /// The program has been sent the stop signal.
        case stopping
        /// The program has exited after that or was killed, but other processes of its group may still be running.
        case stoppingGroup(status: Int32)
        /// The program has exited or will not start. Only the deregistration remains.
        case exiting(status: Int32)
    }

    private enum Event: Sendable {
        case signal(UnixSignal)
        case registration(ProgramRegistration.Event)
        case programExited(wasKilled: Bool, status: Int32)
        case groupIsDue
        case registrationIsSlow
        case ttlElapsed
        case stopTimedOut
    }

    private let launcher: ProgramLauncher
    private let instance: NewInstance
    private let client: RegdnsClient
    /// The value of `--namespace`, which suggested commands repeat.
    private let namespace: String?
    private let stopSignal: UnixSignal
    private let stopTimeout: Duration
    /// Unbounded, because no event may be lost and the loop handles each one without waiting.
    private let events = AsyncStream<Event>.makeStream()
    private let failure = ProgramRegistration.Failure()

    private var phase = Phase.registering
    private var program: ChildProgram?
    private var watchdog: ProgramWatchdog?
    private var registration: Task<Void, Never>?
    private var hasRegistrationEnded = false
    private var hasReceivedStopSignal = false
    /// Whether the program exited before it was sent the stop signal.
    private var hasProgramExited: Bool = false
    private var hasSentKill: Bool = false
    /// The exit status that replaces the program's, because the registration was rejected.
    private var rejectionStatus: Int32?
    /// The subject of notices. It gains the instance ID once that is known.
    private var name: String

    /// How long a registry that does not respond may delay the start of the program.
    private static let maxStartDelay = Duration.seconds(3)

    init(
        launcher: ProgramLauncher, instance: NewInstance, client: RegdnsClient, namespace: String?,
        stopSignal: UnixSignal, stopTimeout: Duration
    ) {
        self.launcher = launcher
        self.instance = instance
        self.client = client
        self.namespace = namespace
        self.stopSignal = stopSignal
        self.stopTimeout = stopTimeout
        name = instance.service
    }

    /// Runs until the program has exited and the instance is deregistered, and returns the exit status.
    mutating func run() async -> Int32 {
        // A closed standard error must not end this process and leave the program unsupervised.
        ProcessLimits.ignoreBrokenPipes()
        do throws(ProgramLauncher.LaunchError) {
            _ = try launcher.locate()
        } catch {
            StandardStreams.printError(error.message.description)
            return error.exitStatus
        }
        let queue = events.continuation
        let signals = await UnixSignalsSequence(trapping: UnixSignal.ofRun)
        Task { for await signal in signals { queue.yield(.signal(signal)) } }
        let programRegistration = ProgramRegistration(instance: instance, client: client, failure: failure) {
            queue.yield(.registration($0))
        }
        registration = Task { await programRegistration.run() }
        schedule(.registrationIsSlow, after: Self.maxStartDelay)
        for await event in events.stream {
            handle(event)
            if case .exiting(let status) = phase, hasRegistrationEnded { return rejectionStatus ?? status }
        }
        return ExitStatus.refused.rawValue
    }

    private mutating func handle(_ event: Event) {
        switch (event, phase) {
        case (.signal(let signal), _) where [.sigterm, .sigint, stopSignal].contains(signal): handleStopSignal(signal)
        case (.signal(let signal), _): program?.send(signal.rawValue)
        case (.registration(let event), _): handle(event)
        case (.registrationIsSlow, .registering): start()
        case (.ttlElapsed, .draining): stopProgram()
        case (.stopTimedOut, .stopping), (.stopTimedOut, .stoppingGroup):
            notify("the program did not exit within \(DurationText.format(stopTimeout))", "killing it")
            killProgram()
        case (.programExited, .stopping): stopGroup()
        case (.programExited, .draining):
            hasProgramExited = true
            // A wrapper's children keep serving until the drain ends.
            if program?.isAnyRunning() != true { stopProgram() }
        case (.programExited(let wasKilled, let status), .running):
            noteExit(status: status)
            guard wasKilled else { return finish(status: program?.reap() ?? 0) }
            hasProgramExited = true
            registration?.cancel()
            stopProgram()
        case (.programExited, _): finish(status: program?.reap() ?? 0)
        case (.groupIsDue, .stoppingGroup(let status)):
            guard !hasSentKill, program?.isAnyRunning() == true else { return finish(status: status) }
            schedule(.groupIsDue, after: .milliseconds(50))
        case (.registrationIsSlow, _), (.ttlElapsed, _), (.stopTimedOut, _), (.groupIsDue, _): break
        }
    }

    /// Makes the deregistration report a crash. As in systemd, a signal that asks a program to stop is not one. It can
    /// reach the program before this process, from a terminal or a service manager.
    private func noteExit(status: Int32) {
        let isStop: Bool = [SIGHUP, SIGINT, SIGTERM, stopSignal.rawValue].contains(status - 128)
        failure.exitStatus.store(isStop ? 0 : status, ordering: .releasing)
    }

    /// Each SIGTERM, SIGINT or stop signal advances the shutdown by one step.
    private mutating func handleStopSignal(_ signal: UnixSignal) {
        defer { hasReceivedStopSignal = true }
        // The program may have just exited because of the same signal.
        noteExit(status: 0)
        switch phase {
        case .registering: finish(status: 128 + signal.rawValue)
        case .running:
            phase = .draining
            registration?.cancel()
        case .draining: stopProgram()
        case .stopping, .stoppingGroup: killProgram()
        case .exiting:
            // Ctrl-C reaches a program on a terminal too, and its exit may be noticed before the signal. Only a
            // repeated signal therefore abandons the deregistration, which leaves the instance to its lease.
            if hasReceivedStopSignal { hasRegistrationEnded = true }
        }
    }

    private mutating func handle(_ event: ProgramRegistration.Event) {
        switch event {
        case .registered(let grant):
            name = "\(instance.service)/\(grant.id)"
            var notes = RegistrationNotes(instance, grant)
            notes.namespace = namespace
            for line in notes.runLines { StandardStreams.printError(line) }
            if case .registering = phase { start() }
        case .unavailable(let error):
            StandardStreams.printError(error.with(remedy: "running the program, and retrying").description)
            if case .registering = phase { start() }
        case .rejected(let error):
            StandardStreams.printError(error.description)
            rejectionStatus = error.status.rawValue
            switch phase {
            case .registering: finish(status: error.status.rawValue)
            case .running, .draining: stopProgram()
            case .stopping, .stoppingGroup, .exiting: break
            }
        case .ended(let wasRegistered):
            hasRegistrationEnded = true
            guard case .draining = phase else { return }
            guard wasRegistered, let ttl = instance.answerTTL else { return stopProgram() }
            let wait: Duration = ttl + CacheNotice.margin
            notify(
                "waiting \(DurationText.format(wait)) for cached DNS responses to expire",
                "send the signal again to stop the program now")
            schedule(.ttlElapsed, after: wait)
        }
    }

    private mutating func start() {
        do throws(ProgramLauncher.LaunchError) {
            watchdog = try launcher.launchWatchdog()
        } catch {
            notify(error.message.summary, "the program will keep running if this command is killed")
        }
        do throws(ProgramLauncher.LaunchError) {
            let program = try launcher.launch(
                watchedBy: watchdog, stopSignal: stopSignal.rawValue, stopTimeout: stopTimeout)
            program.onExit { [queue = events.continuation] in queue.yield(.programExited(wasKilled: $0, status: $1)) }
            (self.program, phase) = (program, .running)
        } catch {
            StandardStreams.printError(error.message.description)
            noteExit(status: error.exitStatus)
            finish(status: error.exitStatus)
        }
    }

    private mutating func stopProgram() {
        phase = .stopping
        // This also finds a wrapper's children while it is still their parent.
        program?.sendToAll(SIGCONT)
        program?.send(stopSignal.rawValue)
        schedule(.stopTimedOut, after: stopTimeout)
        if hasProgramExited { stopGroup() }
    }

    /// Stops the processes that a wrapper script has left behind.
    private mutating func stopGroup() {
        let signal: Int32 = stopSignal.rawValue
        program?.sendToAll(signal)
        phase = .stoppingGroup(status: program?.reap() ?? 0)
        handle(.groupIsDue)
    }

    private mutating func killProgram() {
        program?.sendToAll(SIGKILL)
        hasSentKill = true
    }

    private mutating func finish(status: Int32) {
        watchdog?.dismiss()
        (program, watchdog, phase) = (nil, nil, .exiting(status: status))
        registration?.cancel()
    }

    private func schedule(_ event: Event, after delay: Duration) {
        Task { [queue = events.continuation] in
            try? await Task.sleep(for: delay)
            queue.yield(event)
        }
    }

    private func notify(_ situation: String, _ action: String) {
        StandardStreams.printError(UserError(what: name, why: situation, remedy: action).description)
    }
}
