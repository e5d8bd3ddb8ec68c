/// Parses a regular expression in RE2 syntax, with the error messages of Go's `regexp` package. Only the existence of a
/// match matters, so captures and non-greedy operators are the same as plain groups and operators.
struct PatternParser {
    /// The maximum length of a pattern. Parsing some malformed classes takes quadratic time.
    static let maxBytes = 4_096
    /// The maximum nesting depth of groups.
    static let maxDepth = 32
    /// The maximum count in `{n,m}`, as in RE2.
    static let maxRepetitions = 1_000

    private static let controlEscapes: [Unicode.Scalar: Unicode.Scalar] = [
        "a": "\u{7}", "f": "\u{C}", "n": "\n", "r": "\r", "t": "\t", "v": "\u{B}",
    ]

    private typealias Syntax = Pattern.Syntax

    private let scalars: [Unicode.Scalar]
    private var position = 0
    private var depth = 0
    /// The letters of the flags that are set: `i` ignores case, `m` anchors at lines, `s` lets `.` match a line break.
    private var flags: Set<Unicode.Scalar> = []

    static func parse(_ text: String) throws(PatternError) -> Pattern.Syntax {
        guard text.utf8.count <= maxBytes else {
            throw PatternError("the pattern has \(text.utf8.count) bytes; the limit is \(maxBytes)")
        }
        var parser = PatternParser(scalars: Array(text.unicodeScalars))
        let syntax = try parser.alternatives()
        guard parser.next == nil else { throw parser.errorInRest("unexpected )", from: 0) }
        return syntax
    }

    private init(scalars: [Unicode.Scalar]) { self.scalars = scalars }

    // MARK: Input

    private var next: Unicode.Scalar? { position < scalars.count ? scalars[position] : nil }

    private mutating func pop() -> Unicode.Scalar? {
        guard let next else { return nil }
        position += 1
        return next
    }

    private mutating func take(_ text: String) -> Bool {
        guard scalars[position...].starts(with: text.unicodeScalars) else { return false }
        position += text.unicodeScalars.count
        return true
    }

    /// Consumes and returns the text up to and including `terminator`, or nothing if there is none.
    private mutating func take(until terminator: String) -> String? {
        guard let range = scalars[position...].firstRange(of: Array(terminator.unicodeScalars)) else { return nil }
        defer { position = range.upperBound }
        return text(position..<range.lowerBound)
    }

    private func text(_ range: Range<Int>) -> String { String(String.UnicodeScalarView(scalars[range])) }

    /// Returns an error that quotes the pattern from `start` to `end`, or to the current position.
    private func error(_ reason: String, from start: Int, to end: Int? = nil) -> PatternError {
        PatternError("error parsing regexp: \(reason): `\(text(start..<(end ?? position)))`")
    }

    private func errorInRest(_ reason: String, from start: Int) -> PatternError {
        error(reason, from: start, to: scalars.count)
    }

    // MARK: Operators

    private mutating func alternatives() throws(PatternError) -> Syntax {
        var options = [try sequence()]
        while take("|") { options.append(try sequence()) }
        return .alternatives(options)
    }

    private mutating func sequence() throws(PatternError) -> Syntax {
        var parts: [Syntax] = []
        var previousRepetition: Int?
        while let next, next != "|", next != ")" {
            let start = position
            guard let (min, max) = try repetition() else {
                parts += try atoms()
                previousRepetition = nil
                continue
            }
            _ = take("?")
            if let previousRepetition { throw error("invalid nested repetition operator", from: previousRepetition) }
            guard let operand = parts.popLast() else {
                throw error("missing argument to repetition operator", from: start)
            }
            let repeated = Syntax.repetition(operand, min: min, max: max)
            guard Self.copies(of: repeated) <= Self.maxRepetitions else {
                throw error("invalid repeat count", from: start)
            }
            guard Self.height(of: repeated) <= 3 * Self.maxDepth + 2 else {
                throw errorInRest("expression nests too deeply", from: 0)
            }
            parts.append(repeated)
            previousRepetition = start
        }
        return .sequence(parts)
    }

    /// The most copies that nested repetitions make of one character.
    private static func copies(of syntax: Syntax) -> Int {
        switch syntax {
        case .character, .assertion: 1
        case .sequence(let parts), .alternatives(let parts): parts.map(copies).max() ?? 1
        case .repetition(let operand, let min, let max): (max ?? Swift.max(min, 1)) * copies(of: operand)
        }
    }

    /// Repetitions can nest without groups, as in `a*(?i)*(?i)*`, so the depth of groups does not limit this.
    private static func height(of syntax: Syntax) -> Int {
        switch syntax {
        case .character, .assertion: 1
        case .sequence(let parts), .alternatives(let parts): 1 + (parts.map(height).max() ?? 0)
        case .repetition(let operand, _, _): 1 + height(of: operand)
        }
    }

    /// Reads `*`, `+`, `?` or `{n,m}`. A brace that does not start a valid count is a literal.
    private mutating func repetition() throws(PatternError) -> (min: Int, max: Int?)? {
        if take("*") { return (0, nil) }
        if take("+") { return (1, nil) }
        if take("?") { return (0, 1) }
        let start = position
        if take("{"), let min = count() {
            let max = take(",") ? count() : min
            if take("}") {
                guard min <= (max ?? min), (max ?? min) <= Self.maxRepetitions else {
                    throw error("invalid repeat count", from: start)
                }
                return (min, max)
            }
        }
        position = start
        return nil
    }

    private mutating func count() -> Int? {
        let digits = scalars[position...].prefix { ("0"..."9").contains($0) }
        guard let first = digits.first, first != "0" || digits.count == 1 else { return nil }
        position = digits.endIndex
        return Int(text(digits.indices)) ?? .max
    }

    // MARK: Atoms

    /// Reads one atom. A flag group has none, and `\Q...\E` has one per character.
    private mutating func atoms() throws(PatternError) -> [Syntax] {
        if next == "(" { return try group() }
        if next == "[" { return [.character(try bracketClass())] }
        if take("^") { return [.assertion(flags.contains("m") ? .lineStart : .textStart)] }
        if take("$") { return [.assertion(flags.contains("m") ? .lineEnd : .textEnd)] }
        if take(".") { return [.character(flags.contains("s") ? .any : .complement(.single("\n")))] }
        if take("\\A") { return [.assertion(.textStart)] }
        if take("\\z") { return [.assertion(.textEnd)] }
        if take("\\b") { return [.assertion(.wordBoundary)] }
        if take("\\B") { return [.assertion(.notWordBoundary)] }
        if take("\\Q") {
            var quoted: [Syntax] = []
            while !take("\\E"), let scalar = pop() { quoted.append(.character(applyingFlags(.single(scalar)))) }
            return quoted
        }
        if let named = try escapedClass() { return [.character(named)] }
        return [.character(applyingFlags(.single(try character())))]
    }

    private mutating func group() throws(PatternError) -> [Syntax] {
        let (start, outerFlags) = (position, flags)
        position += 1
        let isLookbehind = ["?<=", "?<!"].contains { scalars[position...].starts(with: $0.unicodeScalars) }
        if !isLookbehind, take("?P<") || take("?<") {
            guard let name = take(until: ">") else { throw errorInRest("invalid named capture", from: start) }
            guard !name.isEmpty, name.unicodeScalars.allSatisfy(CharacterClass.isWord) else {
                throw error("invalid named capture", from: start)
            }
        } else if take("?"), try readFlags(groupStart: start) == ")" {
            // The flags apply to the rest of the enclosing group.
            return []
        }
        guard depth < Self.maxDepth else { throw errorInRest("expression nests too deeply", from: 0) }
        depth += 1
        let inner = try alternatives()
        guard take(")") else { throw errorInRest("missing closing )", from: 0) }
        depth -= 1
        flags = outerFlags
        return [inner]
    }

    /// Reads the flags of `(?i-s)` or `(?i-s:`, and returns the character that ends them.
    private mutating func readFlags(groupStart: Int) throws(PatternError) -> Unicode.Scalar {
        var (isClearing, needsFlag) = (false, false)
        while let scalar = pop() {
            if "imsU".unicodeScalars.contains(scalar) {
                if isClearing { flags.remove(scalar) } else { flags.insert(scalar) }
                needsFlag = false
            } else if scalar == "-", !isClearing {
                (isClearing, needsFlag) = (true, true)
            } else if scalar == ":" || scalar == ")", !needsFlag {
                return scalar
            } else {
                break
            }
        }
        throw error("invalid or unsupported Perl syntax", from: groupStart)
    }

    // MARK: Characters

    private func applyingFlags(_ set: CharacterClass, isNegated: Bool = false) -> CharacterClass {
        let folded = flags.contains("i") ? .ignoringCase(set) : set
        return isNegated ? .complement(folded) : folded
    }

    private mutating func bracketClass() throws(PatternError) -> CharacterClass {
        let start = position
        position += 1
        let isNegated = take("^")
        var members: [CharacterClass] = []
        // A bracket in the first position is a literal.
        while members.isEmpty || !take("]") {
            guard next != nil else { throw errorInRest("missing closing ]", from: start) }
            if let named = try posixClass() {
                members.append(named)
            } else if let named = try escapedClass() {
                members.append(named)
            } else {
                let (rangeStart, low) = (position, try character())
                var high = low
                if next == "-", position + 1 < scalars.count, scalars[position + 1] != "]" {
                    position += 1
                    high = try character()
                }
                guard low <= high else { throw error("invalid character class range", from: rangeStart) }
                members.append(applyingFlags(.range(low...high)))
            }
        }
        return isNegated ? .complement(.union(members)) : .union(members)
    }

    /// Reads `[:alpha:]` or `[:^alpha:]`.
    private mutating func posixClass() throws(PatternError) -> CharacterClass? {
        let start = position
        guard take("[:"), let name = take(until: ":]") else {
            position = start
            return nil
        }
        let isNegated = name.hasPrefix("^")
        guard let set = CharacterClass.posix(String(name.dropFirst(isNegated ? 1 : 0))) else {
            throw error("invalid character class range", from: start)
        }
        return applyingFlags(set, isNegated: isNegated)
    }

    /// Reads `\d`, `\pL`, `\p{Greek}` and the like. An uppercase letter negates the class.
    private mutating func escapedClass() throws(PatternError) -> CharacterClass? {
        let start = position
        if take("\\"), let letter = pop() {
            let isNegated = letter.properties.isUppercase
            if let set = CharacterClass.perl(letter) { return applyingFlags(set, isNegated: isNegated) }
            if letter == "p" || letter == "P" {
                guard let name = take("{") ? take(until: "}") : pop().map({ String($0) }) else {
                    throw errorInRest("invalid character class range", from: start)
                }
                let hasCaret = name.hasPrefix("^")
                guard let set = CharacterClass.unicode(String(name.dropFirst(hasCaret ? 1 : 0))) else {
                    throw error("invalid character class range", from: start)
                }
                return applyingFlags(set, isNegated: isNegated != hasCaret)
            }
        }
        position = start
        return nil
    }

    /// Reads a literal or escaped character.
    private mutating func character() throws(PatternError) -> Unicode.Scalar {
        let start = position
        let isEscaped = take("\\")
        guard let scalar = pop() else { throw error("trailing backslash at end of expression", from: position) }
        guard isEscaped else { return scalar }
        if scalar.isASCII, scalar == "_" || !CharacterClass.isWord(scalar) { return scalar }
        if let control = Self.controlEscapes[scalar] { return control }
        var value: UInt32?
        if ("0"..."7").contains(scalar) {
            position = scalars[position...].prefix(2).prefix { ("0"..."7").contains($0) }.endIndex
            // A single digit other than 0 would be a backreference.
            if scalar == "0" || position > start + 2 { value = UInt32(text(start + 1..<position), radix: 8) }
        } else if scalar == "x" {
            let digits = take("{") ? take(until: "}") : [pop(), pop()].map { $0.map { String($0) } ?? " " }.joined()
            if let digits, digits.allSatisfy(\.isHexDigit) { value = UInt32(digits, radix: 16) }
        }
        guard let value, let decoded = Unicode.Scalar(value) else {
            throw error("invalid escape sequence", from: start)
        }
        return decoded
    }
}
