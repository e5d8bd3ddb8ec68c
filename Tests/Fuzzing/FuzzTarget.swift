/// Feeds arbitrary bytes to one or more parsers and checks properties of the results.
package protocol FuzzTarget: FuzzPart {
    /// The name in `FUZZ_TARGETS`, which is also the name of the target's folder in `Regressions`.
    var name: String { get }

    /// The parsers whose line coverage this target contributes to.
    var parsers: [Parser] { get }
}

/// The inputs and checks of a target, or of one part of a ``TargetGroup``.
package protocol FuzzPart: Sendable {
    /// The length of the longest input that the fuzzer generates, in bytes.
    var maximumLength: Int { get }

    /// Keywords that the fuzzer inserts into inputs. It rarely discovers those that Swift compares as strings.
    var dictionary: [String] { get }

    /// Returns the initial corpus. `make test-more` runs every seed, so each must be quick in a debug build.
    func seeds() throws -> [[UInt8]]

    /// Runs one input, independently of earlier ones. A parser may reject the input; any error thrown is a finding.
    func run(_ input: [UInt8]) throws
}

extension FuzzPart {
    package var maximumLength: Int { 4096 }
    package var dictionary: [String] { [] }
}

extension FuzzTarget {
    /// Returns the inputs that once caused a finding.
    package func regressions() throws -> [(name: String, bytes: [UInt8])] {
        try SeedFiles.files(in: "Fuzzing/Regressions/\(name)")
    }
}

/// Every fuzz target.
package let fuzzTargets: [any FuzzTarget] = binaryTargets + textTargets
