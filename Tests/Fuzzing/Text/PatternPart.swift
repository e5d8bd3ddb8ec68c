@testable import RE2

/// A regular expression and a short text. The automaton must agree with a direct interpretation of the syntax tree.
struct PatternPart: FuzzPart {
    /// For each start position, a bit for each position at which a match can end.
    private typealias Matches = [UInt32]

    var maximumLength: Int { 256 }

    var dictionary: [String] {
        [
            "(?i)", "(?m)", "(?s:", "(?-i)", "(?P<n>", "(?<n>", "{2,3}", "{1000}", "[^", "[[:alpha:]]", "[:^word:]",
            #"\p{Greek}"#, #"\P{^Lu}"#, #"\pN"#, #"\p{Any}"#, #"\Q"#, #"\E"#, #"\x{41}"#, #"\101"#, #"\b"#, #"\B"#,
            #"\A"#, #"\z"#, #"\S"#, "ß", "Σ", "\u{212a}",
        ]
    }

    func seeds() throws -> [[UInt8]] {
        let literals = try SeedFiles.literals(in: "ConsulAPITests/FilterTests.swift")
        return zip(literals, literals.dropFirst()).filter { $0.0.contains { #"\*^["#.utf8.contains($0) } }
            .map { $0 + [0] + $1 }
    }

    func run(_ bytes: [UInt8]) throws {
        let (source, subject) = bytes.halves
        let text = Array(subject.utf8Text.unicodeScalars.prefix(12))
        var (instructions, steps) = (Pattern.maxInstructions, Int.max)
        guard let pattern = try? Pattern(source.utf8Text, budget: &instructions) else { return }
        let found = pattern.occurs(in: String(String.UnicodeScalarView(text)), remainingSteps: &steps)
        let expected = Self.matches(of: try PatternParser.parse(source.utf8Text), in: text).contains { $0 != 0 }
        try checkEqual(found, expected, "the result of the automaton")
    }

    private static func matches(of syntax: Pattern.Syntax, in text: [Unicode.Scalar]) -> Matches {
        let positions = 0...text.count
        let empty: Matches = positions.map { 1 << $0 }
        switch syntax {
        case .character(let set):
            let hits = text.map { set.contains($0, otherCases: CharacterClass.otherCases(of: $0)) }
            return hits.enumerated().map { $0.element ? 2 << $0.offset : 0 } + [0]
        case .assertion(let assertion):
            let padded: [Unicode.Scalar?] = [nil] + text + [nil]
            return positions.map { assertion.holds(between: padded[$0], and: padded[$0 + 1]) ? 1 << $0 : 0 }
        case .sequence(let parts): return parts.reduce(empty) { concatenate($0, matches(of: $1, in: text)) }
        case .alternatives(let options):
            return options.reduce(positions.map { _ in 0 }) { zip($0, matches(of: $1, in: text)).map(|) }
        case .repetition(let operand, let least, let most):
            // With more copies than characters, some copy is empty, so further ones change nothing.
            let (once, limit) = (matches(of: operand, in: text), text.count + 1)
            let optional = zip(once, empty).map(|)
            let copies =
                Array(repeating: once, count: min(least, limit))
                + Array(repeating: optional, count: min(most.map { $0 - least } ?? limit, limit))
            return copies.reduce(empty, concatenate)
        }
    }

    private static func concatenate(_ first: Matches, _ second: Matches) -> Matches {
        first.map { ends in second.indices.reduce(0) { ends >> $1 & 1 == 1 ? $0 | second[$1] : $0 } }
    }
}
