/// A regular expression in RE2 syntax, compiled to a nondeterministic automaton.
///
/// Matching follows all paths at the same time, so it takes at most one step per instruction and character. The
/// standard library's `Regex` backtracks, which would let a client's pattern take exponential time.
package struct Pattern {
    /// The maximum number of instructions of the patterns that share a budget. A character takes one instruction, an
    /// operator one or two, and `{n}` repeats its operand's instructions.
    package static let maxInstructions = 4_096
    /// The steps that it takes to start a match, and to look up the other cases of a non-ASCII character.
    private static let (stepsPerMatch, stepsPerCaseMapping) = (8, 64)

    indirect enum Syntax {
        case character(CharacterClass)
        case assertion(Assertion)
        case sequence([Syntax])
        case alternatives([Syntax])
        case repetition(Syntax, min: Int, max: Int?)
    }

    enum Assertion {
        case textStart, textEnd, lineStart, lineEnd, wordBoundary, notWordBoundary

        func holds(between previous: Unicode.Scalar?, and next: Unicode.Scalar?) -> Bool {
            func isWord(_ scalar: Unicode.Scalar?) -> Bool { scalar.map(CharacterClass.isWord) ?? false }
            return switch self {
            case .textStart: previous == nil
            case .textEnd: next == nil
            case .lineStart: previous == nil || previous == "\n"
            case .lineEnd: next == nil || next == "\n"
            case .wordBoundary: isWord(previous) != isWord(next)
            case .notWordBoundary: isWord(previous) == isWord(next)
            }
        }
    }

    /// The first two continue with the next instruction. Reaching the end of the program is a match.
    private enum Instruction {
        case character(CharacterClass, steps: Int)
        case assertion(Assertion)
        /// Continues both with the next instruction and at the target.
        case fork(Int)
        case jump(Int)
    }

    private var program: [Instruction] = []
    /// Whether any part of the pattern ignores case.
    private var ignoresCase = false

    /// Compiles a pattern, and subtracts its size from `budget`.
    package init(_ text: String, budget: inout Int) throws(PatternError) {
        try emit(try PatternParser.parse(text), budget: &budget)
    }

    /// Returns whether the pattern matches any part of the text.
    ///
    /// - Parameter remainingSteps: Decreases by one for each instruction that runs, or by several for a character
    ///   class. Matching gives up when it becomes negative, and the result is then meaningless.
    package func occurs(in text: String, remainingSteps: inout Int) -> Bool {
        remainingSteps -= Self.stepsPerMatch + program.count / 8
        var scalars = text.unicodeScalars.makeIterator()
        var previous: Unicode.Scalar?
        // The last position at which each instruction ran.
        var visited = [Int](repeating: -1, count: program.count)
        var (current, following, position) = ([Int](), [Int](), 0)
        while true {
            let next = scalars.next()
            var otherCases: [Unicode.Scalar] = []
            if ignoresCase, let next, !next.isASCII {
                otherCases = CharacterClass.otherCases(of: next)
                remainingSteps -= Self.stepsPerCaseMapping
            }
            current.append(0)
            while let index = current.popLast() {
                guard index < program.count else { return true }
                guard visited[index] != position else { continue }
                visited[index] = position
                remainingSteps -= 1
                switch program[index] {
                case .character(let set, let steps):
                    remainingSteps -= steps - 1
                    if let next, set.contains(next, otherCases: otherCases) { following.append(index + 1) }
                case .assertion(let assertion):
                    if assertion.holds(between: previous, and: next) { current.append(index + 1) }
                case .fork(let target):
                    current.append(target)
                    current.append(index + 1)
                case .jump(let target): current.append(target)
                }
            }
            guard next != nil, remainingSteps >= 0 else { return false }
            swap(&current, &following)
            (previous, position) = (next, position + 1)
        }
    }

    // MARK: Compilation

    private mutating func emit(_ syntax: Syntax, budget: inout Int) throws(PatternError) {
        switch syntax {
        case .character(let set):
            if set.ignoresCase { ignoresCase = true }
            try append(.character(set, steps: set.steps), budget: &budget)
        case .assertion(let assertion): try append(.assertion(assertion), budget: &budget)
        case .sequence(let parts):
            // An empty sequence takes an instruction too, so that the budget limits its repetitions.
            if parts.isEmpty { try append(.jump(program.count + 1), budget: &budget) }
            for part in parts { try emit(part, budget: &budget) }
        case .alternatives(let options):
            var exits: [Int] = []
            for option in options.dropLast() {
                let fork = try append(.fork(0), budget: &budget)
                try emit(option, budget: &budget)
                exits.append(try append(.jump(0), budget: &budget))
                program[fork] = .fork(program.count)
            }
            if let last = options.last { try emit(last, budget: &budget) }
            for exit in exits { program[exit] = .jump(program.count) }
        case .repetition(let operand, let min, let max):
            if max == 0 { return try emit(.sequence([]), budget: &budget) }
            var (skips, lastCopy) = ([Int](), 0)
            for copy in 0..<(max ?? Swift.max(min, 1)) {
                if copy >= min { skips.append(try append(.fork(0), budget: &budget)) }
                lastCopy = program.count
                try emit(operand, budget: &budget)
            }
            if max == nil { try append(.fork(lastCopy), budget: &budget) }
            for skip in skips { program[skip] = .fork(program.count) }
        }
    }

    /// Returns the new instruction's index.
    @discardableResult
    private mutating func append(_ instruction: Instruction, budget: inout Int) throws(PatternError) -> Int {
        if case .character(let set, _) = instruction { budget -= set.cost } else { budget -= 1 }
        guard budget >= 0 else {
            throw PatternError("patterns can have at most \(Self.maxInstructions) instructions in total")
        }
        program.append(instruction)
        return program.count - 1
    }
}
