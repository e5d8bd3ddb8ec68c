import DNSClient
import DNSServer
import Synchronization

/// The thread that runs a `ForwardingLoop`, and the mailbox through which other threads reach it.
///
/// The mailbox needs no limit of its own: it holds at most one message for each query or attempt in flight.
final class ForwardingThread: Sendable {
    enum Message: Sendable {
        /// Run a query and report its result to the forwarder.
        case start(Flight, Forwarder)
        /// The outcome of a message that was sent over a TCP, TLS or HTTPS connection.
        case streamResult(serial: Int, Result<[UInt8], UpstreamError>)
        case stop
    }

    private struct Mailbox {
        var messages: [Message] = []
        /// Whether the thread is blocked or about to block. Only then does a message cost a system call.
        var isSleeping = false
        /// Nil until the thread has started.
        var poller: Poller?
    }

    private let environment: ForwardingLoop.Environment
    private let mailbox = Mutex(Mailbox())

    /// Starts the thread. If the process is out of threads or descriptors, each `post` tries again.
    init(_ environment: ForwardingLoop.Environment) {
        self.environment = environment
        mailbox.withLock { $0.poller = try? launch() }
    }

    private func launch() throws(SystemCallError) -> Poller {
        let poller = try Poller()
        try startDetachedThread(named: "dns-forward") {
            ForwardingLoop(self.environment, thread: self, poller: poller).run()
        }
        return poller
    }

    /// Passes a message to the loop. Returns false if the thread cannot be started.
    @discardableResult
    func post(_ message: Message) -> Bool {
        let (isPosted, pollerToWake): (Bool, Poller?) = mailbox.withLock { mailbox in
            if mailbox.poller == nil { mailbox.poller = try? launch() }
            guard mailbox.poller != nil else { return (false, nil) }
            mailbox.messages.append(message)
            defer { mailbox.isSleeping = false }
            return (true, mailbox.isSleeping ? mailbox.poller : nil)
        }
        pollerToWake?.wake()
        return isPosted
    }

    /// Makes the thread exit. There must be no queries in flight.
    func stop() { post(.stop) }

    // MARK: Called by the loop

    /// Returns whether the loop may block, which is the case if there are no messages.
    func prepareToSleep() -> Bool {
        mailbox.withLock { mailbox in
            mailbox.isSleeping = mailbox.messages.isEmpty
            return mailbox.isSleeping
        }
    }

    /// Swaps the pending messages with the empty array `messages`, so that neither array is allocated again.
    func takeMessages(into messages: inout [Message]) {
        mailbox.withLock { mailbox in
            mailbox.isSleeping = false
            swap(&mailbox.messages, &messages)
        }
    }
}
