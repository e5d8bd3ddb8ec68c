import Synchronization

/// Sends deferred UDP responses, and combines those that become ready together into one system call.
///
/// Besides the system calls, this saves context switches: clients then send their next queries together, so the worker
/// threads receive them in batches too.
///
/// Thread-safe. A response is held back only while a call to `batch` runs, and a full batch is sent immediately.
package final class DatagramOutbox: Sendable {
    private struct State {
        /// The number of calls to `batch` in progress.
        var openBatches = 0
        var pending = OutgoingDatagrams()
    }

    private let state = Mutex(State())
    /// The responses being sent. They are swapped with the pending ones, so that the memory of both is reused.
    private let sending = Mutex(OutgoingDatagrams())

    package init() {}

    /// Holds back the responses of all threads while `body` runs, and then sends them. `body` must not block.
    package func batch<Result>(_ body: () -> Result) -> Result {
        state.withLock { $0.openBatches += 1 }
        let result = body()
        let hasPending = state.withLock { state in
            state.openBatches -= 1
            return !state.pending.isEmpty
        }
        if hasPending { flush() }
        return result
    }

    /// Sends a response, or adds it to the current batch. It is dropped if the kernel rejects it.
    func send(_ response: [UInt8], to path: DatagramSocket.ReturnPath) {
        let (isHeld, isFull) = state.withLock { state in
            guard state.openBatches > 0, !state.pending.isFull else { return (false, false) }
            state.pending.append(response, to: path)
            return (true, state.pending.isFull)
        }
        if !isHeld { path.send(response) }
        if isFull { flush() }
    }

    /// Returns when all responses so far have been passed to the kernel.
    func flush() {
        sending.withLock { datagrams in
            state.withLock { swap(&$0.pending, &datagrams) }
            datagrams.send()
        }
    }
}
