import Basics
import Foundation

/// A deterministic random number generator (SplitMix64), so that failures can be reproduced from the seed.
package struct SeededRandom: RandomNumberGenerator {
    /// The initial seed. Include it in the message of every expectation.
    package let seed: UInt64
    private var sequence: SplitMix64

    /// Starts the sequence of `seed`.
    package init(seed: UInt64) {
        self.seed = seed
        sequence = SplitMix64(seed: seed)
    }

    /// Starts the sequence of the test with this name, and prints its seed.
    package init(test: String) {
        self.init(seed: Self.seed(of: test))
        print("\(test): REGDNS_SEED=\(seed)")
    }

    /// Starts the sequence of the calling test without printing its seed; a failing test prints it.
    package static func fromEnvironment(file: String = #fileID, function: String = #function) -> SeededRandom {
        SeededRandom(seed: seed(of: "\(file) \(function)"))
    }

    /// Whether every run draws new seeds: `REGDNS_FRESH_SEEDS=1`, as in `make sim` and `make test-long`.
    package static let usesFreshSeeds = ProcessInfo.processInfo.environment["REGDNS_FRESH_SEEDS"] == "1"

    /// The seed in `REGDNS_SEED`, if it is set.
    package static let givenSeed = ProcessInfo.processInfo.environment["REGDNS_SEED"].flatMap { UInt64($0) }

    /// By default a test's seed is a hash of its name, so that every run gives the same result.
    private static func seed(of test: String) -> UInt64 {
        givenSeed ?? (usesFreshSeeds ? UInt64.random(in: .min ... .max) : FNV1a(test.utf8).value)
    }

    /// The multiplier for the number of rounds in randomized tests: `REGDNS_EFFORT`, which defaults to 1.
    package static let effort = ProcessInfo.processInfo.environment["REGDNS_EFFORT"].flatMap { Int($0) } ?? 1

    package mutating func next() -> UInt64 { sequence.next() }

    /// Returns a number in `0..<bound`. A `bound` below 1 is treated as 1.
    package mutating func below(_ bound: Int) -> Int { Int(next() % UInt64(max(bound, 1))) }

    /// Returns `count` random bytes.
    package mutating func bytes(_ count: Int) -> [UInt8] { (0..<count).map { _ in UInt8(truncatingIfNeeded: next()) } }

    /// Returns between 0 and `count` random bytes.
    package mutating func bytes(upTo count: Int) -> [UInt8] { bytes(Int.random(in: 0...count, using: &self)) }

    /// Returns true with a probability of 1 in `times`.
    package mutating func oneIn(_ times: Int) -> Bool { Int.random(in: 0..<times, using: &self) == 0 }
}
