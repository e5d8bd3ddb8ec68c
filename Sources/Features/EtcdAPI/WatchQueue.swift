import Synchronization

/// The undelivered events of one v2 watch. A single task consumes them.
final class WatchQueue: Sendable {
    private typealias Waiter = CheckedContinuation<HistoryEvent?, Never>

    private struct State {
        var events: [HistoryEvent]
        var hasEnded = false
        /// Whether the queue ended because it overflowed.
        var didOverflow = false
        var waiter: Waiter?
    }

    let path: [UInt8]
    let recursive: Bool
    /// Whether the watch continues after its first event (`stream=true`).
    let stream: Bool
    /// The index of the first event to deliver.
    let first: Int64
    private let capacity: Int
    private let state: Mutex<State>

    /// - Parameters:
    ///   - backlog: Historical events to deliver first.
    ///   - capacity: The maximum number of queued events in addition to `backlog`.
    init(path: [UInt8], recursive: Bool, stream: Bool, first: Int64, backlog: [HistoryEvent], capacity: Int) {
        self.path = path
        self.recursive = recursive
        self.stream = stream
        self.first = first
        self.capacity = backlog.count + capacity
        state = Mutex(State(events: backlog))
    }

    /// Enqueues an event. Returns false if the queue is full, in which case it ends after the events it already holds.
    func offer(_ event: HistoryEvent) -> Bool {
        let (waiter, isAccepted) = state.withLock { state -> (Waiter?, Bool) in
            guard !state.hasEnded else { return (nil, true) }
            if let waiter = state.waiter {
                state.waiter = nil
                return (waiter, true)
            }
            guard state.events.count < capacity else {
                state.hasEnded = true
                state.didOverflow = true
                return (nil, false)
            }
            state.events.append(event)
            return (nil, true)
        }
        waiter?.resume(returning: event)
        return isAccepted
    }

    /// Whether the queue ended because its client was too slow.
    var didOverflow: Bool { state.withLock { $0.didOverflow } }

    /// Ends the queue and drops any undelivered events.
    func end() {
        let waiter = state.withLock { state in
            state.hasEnded = true
            state.events = []
            defer { state.waiter = nil }
            return state.waiter
        }
        waiter?.resume(returning: nil)
    }

    /// Returns the next event, or nil if the queue has ended or the task is cancelled.
    func next() async -> HistoryEvent? {
        await withTaskCancellationHandler {
            await withCheckedContinuation { (waiter: Waiter) in
                let ready = state.withLock { state -> HistoryEvent?? in
                    if !state.events.isEmpty { return .some(state.events.removeFirst()) }
                    // An earlier cancellation found no waiter to resume, so check for it here.
                    if state.hasEnded || Task.isCancelled { return .some(nil) }
                    state.waiter = waiter
                    return nil
                }
                if let ready { waiter.resume(returning: ready) }
            }
        } onCancel: {
            end()
        }
    }
}
