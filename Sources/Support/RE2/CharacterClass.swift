/// A set of Unicode scalars in a `Pattern`.
indirect enum CharacterClass {
    case range(ClosedRange<Unicode.Scalar>)
    case categories([Unicode.GeneralCategory])
    /// A script such as Greek. The standard library exposes scripts only through `Regex`, which gets one scalar here.
    case script(Regex<AnyRegexOutput>)
    case union([CharacterClass])
    case complement(CharacterClass)
    /// The scalars that are in the class in some letter case.
    case ignoringCase(CharacterClass)

    static var any: CharacterClass { .range("\0"..."\u{10FFFF}") }

    static func single(_ scalar: Unicode.Scalar) -> CharacterClass { .range(scalar...scalar) }

    /// Whether a scalar matches `\w`.
    static func isWord(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar {
        case "0"..."9", "A"..."Z", "a"..."z", "_": true
        default: false
        }
    }

    /// - Parameter otherCases: The result of `otherCases(of:)` for a non-ASCII scalar. It is slow to compute, so all
    ///   instructions share it.
    func contains(_ scalar: Unicode.Scalar, otherCases: [Unicode.Scalar] = []) -> Bool {
        switch self {
        case .range(let range): return range.contains(scalar)
        case .categories(let categories): return categories.contains(scalar.properties.generalCategory)
        case .script(let regex): return String(scalar).wholeMatch(of: regex) != nil
        case .union(let classes): return classes.contains { $0.contains(scalar, otherCases: otherCases) }
        case .complement(let other): return !other.contains(scalar, otherCases: otherCases)
        case .ignoringCase(let other):
            if other.contains(scalar) { return true }
            guard scalar.isASCII else { return otherCases.contains { other.contains($0) } }
            return scalar.properties.isAlphabetic && other.contains(Unicode.Scalar(UInt8(ascii: scalar) ^ 0x20))
        }
    }

    /// Returns the scalars that differ from `scalar` only in case.
    static func otherCases(of scalar: Unicode.Scalar) -> [Unicode.Scalar] {
        let upper = scalar.properties.uppercaseMapping
        var others: [Unicode.Scalar] = []
        for text in [scalar.properties.lowercaseMapping, upper, upper.lowercased()] {
            guard text.unicodeScalars.count == 1, let other = text.unicodeScalars.first else { continue }
            if other != scalar, !others.contains(other) { others.append(other) }
        }
        return others
    }

    /// Whether `contains` needs `otherCases`.
    var ignoresCase: Bool {
        switch self {
        case .range, .categories, .script: false
        case .union(let classes): classes.contains(where: \.ignoresCase)
        case .complement(let other): other.ignoresCase
        case .ignoringCase: true
        }
    }

    /// The most time that `contains` takes, relative to the time for a single character.
    var steps: Int {
        switch self {
        case .range: 1
        case .categories: 8
        case .script: 96
        case .union(let classes): classes.reduce(1) { $0 + $1.steps }
        case .complement(let other): 2 + other.steps
        case .ignoringCase(let other): 2 + 2 * other.steps
        }
    }

    /// The size of the class, in pattern instructions. Classes of everyday size count as one.
    var cost: Int { 1 + comparisonCount / 8 }

    private var comparisonCount: Int {
        switch self {
        case .range: 1
        case .categories: 4
        case .script: 256
        case .union(let classes): classes.reduce(0) { $0 + $1.comparisonCount }
        case .complement(let other), .ignoringCase(let other): other.comparisonCount
        }
    }

    // MARK: Named classes

    /// Returns the class of `\d`, `\s` or `\w`.
    static func perl(_ letter: Unicode.Scalar) -> CharacterClass? {
        switch letter {
        case "d", "D": ranges("09")
        case "s", "S": ranges("\t\n\u{C}\r  ")
        case "w", "W": ranges("09AZaz__")
        default: nil
        }
    }

    /// Returns the class of `[:name:]`.
    static func posix(_ name: String) -> CharacterClass? { posixRanges[name].map(ranges) }

    /// Returns the class of `\p{name}`: a general category or a script.
    static func unicode(_ name: String) -> CharacterClass? {
        if name == "Any" { return any }
        let matching = generalCategories.filter { $0.key == name || $0.key.prefix(1) == name }
        if !matching.isEmpty { return .categories(Array(matching.values)) }
        guard name.first?.isUppercase == true, name.allSatisfy({ $0.isASCII && ($0.isLetter || $0 == "_") }),
            let regex = try? Regex("\\p{Script=\(name)}")
        else { return nil }
        return .script(regex.matchingSemantics(.unicodeScalar))
    }

    /// - Parameter limits: The first and the last character of each range.
    private static func ranges(_ limits: String) -> CharacterClass {
        let scalars = Array(limits.unicodeScalars)
        return .union(stride(from: 0, to: scalars.count, by: 2).map { .range(scalars[$0]...scalars[$0 + 1]) })
    }

    private static let posixRanges = [
        "alnum": "09AZaz", "alpha": "AZaz", "ascii": "\0\u{7F}", "blank": "\t\t  ", "cntrl": "\0\u{1F}\u{7F}\u{7F}",
        "digit": "09", "graph": "!~", "lower": "az", "print": " ~", "punct": "!/:@[`{~", "space": "\t\r  ",
        "upper": "AZ", "word": "09AZaz__", "xdigit": "09AFaf",
    ]

    private static let generalCategories: [String: Unicode.GeneralCategory] = [
        "Lu": .uppercaseLetter, "Ll": .lowercaseLetter, "Lt": .titlecaseLetter, "Lm": .modifierLetter,
        "Lo": .otherLetter, "Mn": .nonspacingMark, "Mc": .spacingMark, "Me": .enclosingMark, "Nd": .decimalNumber,
        "Nl": .letterNumber, "No": .otherNumber, "Pc": .connectorPunctuation, "Pd": .dashPunctuation,
        "Ps": .openPunctuation, "Pe": .closePunctuation, "Pi": .initialPunctuation, "Pf": .finalPunctuation,
        "Po": .otherPunctuation, "Sm": .mathSymbol, "Sc": .currencySymbol, "Sk": .modifierSymbol, "So": .otherSymbol,
        "Zs": .spaceSeparator, "Zl": .lineSeparator, "Zp": .paragraphSeparator, "Cc": .control, "Cf": .format,
        "Cs": .surrogate, "Co": .privateUse,
    ]
}
