import NIOCore

/// Checks the timeouts of all calls every few seconds. A timer per call would cost more than most calls do.
extension ServerConnection {
    func startChecking(_ context: ChannelHandlerContext) {
        deadlineTimer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(configuration.checkInterval)) {
            self.checkDeadlines()
            if self.phase != .ended { self.startChecking(context) }
        }
    }

    private func checkDeadlines() {
        guard let context, phase != .ended else { return }
        let now = context.eventLoop.now
        if let since = unwritableSince, now - since > TimeAmount(configuration.sendingDeadline) {
            metrics.count { $0.deadlinesUnread += 1 }
            return context.close(promise: nil)
        }
        if streams.isEmpty {
            guard now - lastRead > TimeAmount(configuration.idleDeadline) else { return }
            metrics.count { $0.deadlinesIdle += 1 }
            return goAway(.noError, "idle")
        }
        for stream in Array(streams.values) {
            if let call = stream as? ServerStream { checkDeadlines(of: call, now: now) }
            if let request = stream as? PlainStream { checkDeadline(of: request, now: now) }
        }
        checkKeepalive(context, now: now)
        flushNow()
    }

    private func checkDeadlines(of stream: ServerStream, now: NIODeadline) {
        if let since = stream.receivingSince, now - since > TimeAmount(configuration.receivingDeadline) {
            metrics.count { $0.deadlinesReceiving += 1 }
            finish(stream, GRPCStatus(.deadlineExceeded, "the request did not arrive in time"))
        }
        // This includes bytes blocked by the connection window, which the same client controls.
        if stream.unsentBytes > 0, now - stream.unsentSince > TimeAmount(configuration.sendingDeadline) {
            metrics.count { $0.deadlinesSending += 1 }
            stream.status = .resourceExhausted
            reset(stream, .enhanceYourCalm)
        }
    }

    /// Pings a silent client that has calls in flight, and closes the connection if it does not respond.
    private func checkKeepalive(_ context: ChannelHandlerContext, now: NIODeadline) {
        if let pingSent {
            guard now - pingSent > TimeAmount(configuration.keepaliveDeadline) else { return }
            metrics.count { $0.deadlinesKeepalive += 1 }
            context.close(promise: nil)
        } else if now - lastRead > TimeAmount(configuration.keepaliveInterval) {
            pingSent = now
            writePing()
        }
    }
}
