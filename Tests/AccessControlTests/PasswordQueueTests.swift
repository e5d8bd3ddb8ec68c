import Testing

@testable import AccessControl

@Suite("Password queue")
struct PasswordQueueTests {
    private typealias Queue = PasswordQueue<String>

    /// A queue whose users are in the tenant that their first letter names, and all have the password `good`.
    private struct Harness {
        var queue: Queue
        let names: Set<String>
        var steps: Int = 0
        /// When and how each request ended, by name and password.
        var results: [String: String] = [:]
        var acceptedSteps: [String: Int] = [:]

        init(users: Set<String>, limits: Queue.Limits = Queue.Limits()) {
            queue = Queue(limits: limits)
            names = users
        }

        mutating func add(_ name: String, _ password: String, waiter: String? = nil) throws {
            let hash: PasswordHash = try #require(PasswordHash("$scrypt$ln=1,r=1,p=1$AAAA$AAAAAAAAAAAAAAAAAAAAAAAA"))
            let user = UserFile.User(password: hash, namespace: String(name.prefix(1)), prefixes: [])
            let attempt = Queue.Attempt(
                hash: TokenHash("\(name) \(password)"), generation: 0, name: name, password: password,
                user: names.contains(name) ? user : nil)
            record(queue.add(attempt, waiter: waiter ?? "\(name) \(password)"))
        }

        mutating func run(steps limit: Int = 1_000, hasMemory: Bool = true) {
            for _ in 0..<limit {
                guard let step = queue.beginStep() else { return }
                steps += 1
                record(queue.finish(step, matches: hasMemory ? step.attempt.password == "good" : nil))
            }
        }

        private mutating func record(_ completions: [Queue.Completion]) {
            for completion in completions {
                for waiter in completion.waiters {
                    results[waiter] = "\(completion.outcome) at \(steps)"
                    if completion.outcome == .accepted { acceptedSteps[waiter] = steps }
                }
            }
        }
    }

    @Test("A login takes at most three steps, whatever another tenant sends", arguments: [0, 1, 2_000], 0..<4)
    func fairness(userCount: Int, stepsBefore: Int) throws {
        var harness = Harness(users: Set((0..<userCount).map { "a\($0)" } + ["b"]))
        for number in 0..<1_100 { try harness.add(userCount == 1 ? "a0" : "a\(number)", "bad\(number)") }
        harness.run(steps: stepsBefore)
        try harness.add("b", "good")
        for number in 1_100..<2_200 { try harness.add(userCount == 1 ? "a0" : "a\(number)", "bad\(number)") }
        #expect(harness.queue.count == Queue.Limits().checks)
        harness.run(steps: 3)
        #expect(harness.acceptedSteps["b good"] != nil)
    }

    @Test("The users of one tenant take turns")
    func users() throws {
        var harness = Harness(users: ["a1", "a2"])
        for number in 0..<50 { try harness.add("a1", "bad\(number)") }
        try harness.add("a2", "good")
        harness.run()
        #expect(harness.acceptedSteps == ["a2 good": 2])
    }

    @Test("When and how a wrong password fails does not depend on which users exist", arguments: [1, 2, 3, 7, 40])
    func timing(requestsPerRound: Int) throws {
        let names: [String] = ["a1", "a1", "a2", "b1", "a1", "c1", "b2"]
        let results = try [[], ["a1"], ["c1"], ["a1", "a2", "c1"], Set(names)].map { (users: Set<String>) in
            var harness = Harness(users: users)
            for number in 0..<200 {
                try harness.add(names[number % names.count], "bad\(number)")
                if number % requestsPerRound == 0 { harness.run(steps: 2) }
            }
            harness.run()
            return harness.results
        }
        #expect(results[0].count == 200 && results.allSatisfy { $0 == results[0] })
    }

    @Test("A full queue drops its oldest check, and a check ends after a limited number of steps")
    func limits() throws {
        var harness = Harness(users: [], limits: Queue.Limits(checks: 3, steps: 3))
        for name in ["w", "x", "y", "z"] { try harness.add(name, "good") }
        harness.run()
        #expect(
            harness.results == [
                "w good": "busy at 0", "x good": "refused at 1", "y good": "refused at 3", "z good": "busy at 3",
            ])
    }

    @Test("A limited number of identical requests share one hash")
    func merging() throws {
        var harness = Harness(users: ["a"], limits: Queue.Limits(waitersPerCheck: 2))
        for waiter in ["1", "2", "3"] { try harness.add("a", "good", waiter: waiter) }
        harness.run()
        #expect(harness.results == ["1": "accepted at 1", "2": "accepted at 1", "3": "busy at 0"])
    }

    @Test("A hash that cannot be computed makes its check busy")
    func outOfMemory() throws {
        var harness = Harness(users: ["a"])
        for name in ["a", "b"] { try harness.add(name, "good") }
        harness.run(hasMemory: false)
        #expect(harness.results == ["a good": "busy at 1", "b good": "busy at 2"])
    }
}
