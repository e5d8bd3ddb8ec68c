import Catalogs
import Consul
import HTTPServer
import Publishing
import Synchronization

/// Runs the checks that containers ask for by variables like `SERVICE_CHECK_HTTP`, as Consul's door runs those of its
/// clients: what is ill leaves the DNS.
final class ContainerChecks: Sendable {
    /// What they say of a container's registrations, by their ids.
    struct Findings: Hashable, Sendable {
        var ill: Set<String> = []
        /// Those that were ill for so long that they are taken out.
        var over: Set<String> = []
        var complaints: [String] = []
    }

    private struct Place: Hashable {
        let container: String
        let id: String
    }

    private struct One {
        let wish: ServiceCheck
        /// Nil for one that is not run.
        let check: FoundCheck?
        let complaint: String?
        var isWell: Bool
        var illSince: ContinuousClock.Instant
        /// When the service is asked next, or its last heartbeat counts no more.
        var next: ContinuousClock.Instant
        var isAsked = false
        var isOver = false
    }

    private struct State {
        /// By container and id.
        var all: [String: [String: One]] = [:]
        /// Whose an id is, for those that send heartbeats.
        var beating: [String: String] = [:]
        /// Containers of which something else is true now.
        var changed: Set<String> = []
        /// Wakes who tells them.
        var signal: AsyncStream<Void>.Continuation?
    }

    /// Services asked at the same time; others wait for their turn.
    private static let questionsMax = 64
    private static let step: Duration = .milliseconds(250)
    /// New checks begin within this time, so that what came at once is not all asked at once.
    private static let spread: Duration = .seconds(1)

    private let ask: @Sendable (CheckQuestion) async -> CheckOutcome
    /// Whether the registry has an instance as well.
    private let wasWell: @Sendable (String) -> Bool
    private let now: @Sendable () -> ContinuousClock.Instant
    private let hearsBeats: Bool
    private let state = Mutex(State())

    /// - Parameter hearsBeats: whether somebody calls `beat`.
    init(
        hearsBeats: Bool = true, wasWell: @escaping @Sendable (String) -> Bool,
        ask: @escaping @Sendable (CheckQuestion) async -> CheckOutcome = { await CheckProbe().ask($0) },
        now: @escaping @Sendable () -> ContinuousClock.Instant = { .now }
    ) {
        self.wasWell = wasWell
        self.ask = ask
        self.now = now
        self.hearsBeats = hearsBeats
    }

    // MARK: Containers

    /// Takes what a container registers. Checks that it had stay as they are.
    ///
    /// - Parameter wasThere: whether it ran before this process did. What the registry says of it counts then.
    func take(_ items: [CatalogItem], of container: String, wasThere: Bool = false) {
        state.withLock { state in
            var found: [String: One] = [:]
            for service in items.compactMap({ PublishedService($0) }) {
                guard let wish = service.check else { continue }
                let known = state.all[container]?[service.key.id]
                found[service.key.id] = known?.wish == wish ? known : make(wish, of: service, wasThere)
            }
            for id in (state.all[container] ?? [:]).keys where state.beating[id] == container {
                state.beating[id] = nil
            }
            for (id, one) in found where one.check?.ttl != nil { state.beating[id] = container }
            state.all[container] = found.isEmpty ? nil : found
        }
    }

    /// Those that are run.
    var count: Int { state.withLock { $0.all.values.reduce(0) { $0 + $1.values.count { $0.check != nil } } } }

    func forget(_ container: String) { take([], of: container) }

    private func make(_ wish: ServiceCheck, of service: PublishedService, _ wasThere: Bool) -> One {
        let now = now()
        do throws(APIError) {
            let check = try FoundCheck(wish.json, at: service.address)
            guard check.ttl == nil || hearsBeats else {
                throw APIError(
                    .badRequest, "Invalid check", detail: "this program cannot receive heartbeats for TTL checks")
            }
            let next = check.ttl ?? min(Self.spread, check.question?.interval ?? .zero) * Double.random(in: 0..<1)
            let isWell = check.startsWell || wasThere && wasWell(service.key.id)
            return One(wish: wish, check: check, complaint: nil, isWell: isWell, illSince: now, next: now + next)
        } catch {
            return One(
                wish: wish, check: nil, complaint: "\(service.key.id): skipped the health check: \(error.detail)",
                isWell: true, illSince: now, next: now)
        }
    }

    func findings(of container: String) -> Findings {
        state.withLock { state in
            var findings = Findings()
            for (id, one) in state.all[container] ?? [:] {
                if !one.isWell { findings.ill.insert(id) }
                if one.isOver { findings.over.insert(id) }
                if let complaint = one.complaint { findings.complaints.append(complaint) }
            }
            findings.complaints.sort()
            return findings
        }
    }

    // MARK: Running

    /// Runs until the task is cancelled.
    ///
    /// - Parameter tell: gets containers whose findings have changed.
    func run(_ tell: @escaping @Sendable (String) -> Void) async {
        let (news, signal) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        state.withLock { $0.signal = signal }
        // What has changed while nobody told it.
        signal.yield()
        await withDiscardingTaskGroup { group in
            group.addTask {
                for await _ in news {
                    let changed = self.state.withLock { state in
                        defer { state.changed = [] }
                        return state.changed
                    }
                    for container in changed { tell(container) }
                }
            }
            while (try? await Task.sleep(for: Self.step)) != nil {
                for (place, question) in takeDue() {
                    group.addTask {
                        let outcome = await self.ask(question)
                        // One that was cut off says nothing of the service.
                        self.note(Task.isCancelled ? nil : !outcome.isCritical, at: place)
                    }
                }
            }
            group.cancelAll()
        }
    }

    /// Ends heartbeats, and times in which services may be ill; returns who is to be asked now.
    private func takeDue() -> [(Place, CheckQuestion)] {
        state.withLock { state in
            let now = now()
            var asked = 0
            var due: [(next: ContinuousClock.Instant, place: Place, question: CheckQuestion)] = []
            for (container, checks) in state.all {
                for (id, one) in checks {
                    let place = Place(container: container, id: id)
                    if one.isAsked { asked += 1 }
                    guard let check = one.check, !one.isOver else { continue }
                    if !one.isWell, let time = check.deregisterAfter, one.illSince + time <= now {
                        state.all[container]?[id]?.isOver = true
                        change(place, &state)
                    } else if one.next <= now, !one.isAsked {
                        if let question = check.question?.text {
                            due.append((one.next, place, question))
                        } else {
                            set(false, at: place, &state)
                        }
                    }
                }
            }
            let next = due.sorted { $0.next < $1.next }.prefix(max(0, Self.questionsMax - asked))
            for one in next { state.all[one.place.container]?[one.place.id]?.isAsked = true }
            return next.map { ($0.place, $0.question) }
        }
    }

    /// - Parameter isWell: nil: nobody knows.
    private func note(_ isWell: Bool?, at place: Place) {
        state.withLock { state in
            guard var one = state.all[place.container]?[place.id], let question = one.check?.question else { return }
            one.isAsked = false
            one.next = now() + question.interval
            state.all[place.container]?[place.id] = one
            if let isWell { set(isWell, at: place, &state) }
        }
    }

    private func set(_ isWell: Bool, at place: Place, _ state: inout State) {
        guard var one = state.all[place.container]?[place.id], one.isWell != isWell else { return }
        (one.isWell, one.illSince) = (isWell, now())
        state.all[place.container]?[place.id] = one
        change(place, &state)
    }

    private func change(_ place: Place, _ state: inout State) {
        state.changed.insert(place.container)
        state.signal?.yield()
    }

    // MARK: Heartbeats

    /// Takes what a container says of itself by one of Consul's calls; false when no container here has such a check.
    ///
    /// - Parameter check: its id there, `service:` and the id of the registration.
    func beat(_ check: String, isWell: Bool) -> Bool {
        guard check.hasPrefix("service:") else { return false }
        let id = String(check.dropFirst("service:".count))
        return state.withLock { state in
            guard let container = state.beating[id], let ttl = state.all[container]?[id]?.check?.ttl else {
                return false
            }
            state.all[container]?[id]?.next = now() + ttl
            set(isWell, at: Place(container: container, id: id), &state)
            return true
        }
    }
}
