import HTTPServer
import RegistryStore

/// How clients wait for another answer.
extension ChangeIndex {
    /// An answer as it is now.
    private struct News {
        var answer: HTTPAnswer
        /// What clients come back with.
        let number: Int64
        /// What it is made of, and when that has changed last.
        let topics: [Topic]
        let revision: Int64
    }

    /// Answers with a number that stays as long as the answer does: at once, or, when the client comes with that
    /// number, when the answer has become another one or the client's time is over.
    ///
    /// - Parameter topics: what the answer is made of, as things are; asked before each look.
    func answer(
        _ request: ConsulRequest, _ topics: () -> [Topic], by look: () throws(APIError) -> HTTPAnswer
    ) async throws(APIError) -> HTTPAnswer {
        let question = hash(request.question)
        // Who comes back after a change mostly does so with many others, and goes on waiting.
        var news = try settled(question, topics, look, isShared: request.wait != nil)
        if let wait = request.wait, wait.index == news.number {
            guard let slot = waitingSlot(for: request.namespace) else { throw tooManyWait }
            defer { withExtendedLifetime(slot) {} }
            // Clients that all began at one moment do not all come back at one moment.
            let end = ContinuousClock.now + wait.time + wait.time * Double.random(in: 0...0.0625)
            while news.number == wait.index, !Task.isCancelled, .now < end {
                // Who waits holds no answer: there may be many, and lists are long.
                news.answer = HTTPAnswer(status: .ok)
                guard await self.wait(for: news.topics, after: news.revision, until: end) else { throw tooManyWait }
                news = try settled(question, topics, look, isShared: true)
            }
        }
        var answer = news.answer
        answer.headers[.consulIndex] = "\(news.number)"
        answer.headers[.knownLeader] = "true"
        answer.headers[.lastContact] = "0"
        return answer
    }

    private var tooManyWait: APIError {
        APIError(
            .tooManyRequests, "Too many blocking queries",
            detail: "the limit is \(waitingMax) per node; retry later or use another node", retryAfterSeconds: 5)
    }

    /// Looks made anew when something happened meanwhile. The last one may be a moment older than its revision says,
    /// and whoever comes back with its number is answered at once.
    private static let looksMax = 4

    private func settled(
        _ question: UInt64, _ topics: () -> [Topic], _ look: () throws(APIError) -> HTTPAnswer, isShared: Bool
    ) throws(APIError) -> News {
        var looks = 0
        while true {
            follow()
            let parts = topics()
            let revision = revision(of: parts)
            if isShared, let known = sharedAnswer(to: question, at: revision) {
                return News(answer: known.answer, number: known.number, topics: parts, revision: revision)
            }
            let answer = try look()
            follow()
            looks += 1
            let number = number(
                of: answer, to: question, madeOf: parts, unchangedSince: revision, isShared: isShared)
            guard number != nil || looks == Self.looksMax else { continue }
            return News(answer: answer, number: number ?? revision, topics: parts, revision: revision)
        }
    }

    /// - Returns: false when too many wait already.
    private func wait(for topics: [Topic], after revision: Int64, until end: ContinuousClock.Instant) async -> Bool {
        await withTaskGroup(of: Bool.self) { group in
            group.addTask { await self.wait(for: topics, after: revision) }
            group.addTask {
                try? await Task.sleep(until: end)
                return true
            }
            defer { group.cancelAll() }
            return await group.next() ?? true
        }
    }
}
