/// Parses filter expressions, such as `Service.Meta.v == "2" and "a" in Service.Tags`.
///
/// The grammar is that of go-bexpr 0.1.2, which Consul uses, plus the JSON pointers, list indexes and quantifiers of
/// later versions. Keywords are not reserved, so the parser tries the alternatives in order. A method that returns nil
/// has consumed nothing.
struct FilterParser {
    /// The maximum length of an expression.
    static let maxBytes = 32 * 1_024
    /// The maximum nesting depth of parentheses, negations and quantifiers.
    static let maxDepth = 32

    private var scanner: FilterScanner
    private var depth = 0

    static func parse(_ text: String) throws(FilterError) -> FilterSyntax {
        guard text.utf8.count <= maxBytes else {
            throw FilterError("the filter has \(text.utf8.count) bytes; the limit is \(maxBytes)")
        }
        var parser = FilterParser(scanner: FilterScanner(text))
        parser.scanner.skipWhitespace()
        guard let syntax = try parser.disjunction() else { throw parser.scanner.mismatch }
        parser.scanner.skipWhitespace()
        guard parser.scanner.takeEnd() else { throw parser.scanner.mismatch }
        return syntax
    }

    private init(scanner: FilterScanner) { self.scanner = scanner }

    // MARK: Logical operators

    private mutating func disjunction() throws(FilterError) -> FilterSyntax? {
        try operands(joinedBy: "or", FilterSyntax.or) { (parser) throws(FilterError) in
            try parser.operands(joinedBy: "and", FilterSyntax.and) { (parser) throws(FilterError) in
                try parser.operand()
            }
        }
    }

    private mutating func operands(
        joinedBy word: String, _ combine: ([FilterSyntax]) -> FilterSyntax,
        _ read: (inout FilterParser) throws(FilterError) -> FilterSyntax?
    ) throws(FilterError) -> FilterSyntax? {
        guard let first = try read(&self) else { return nil }
        var (operands, end) = ([first], scanner.offset)
        while scanner.take(words: [word]), let next = try read(&self) {
            operands.append(next)
            end = scanner.offset
        }
        scanner.offset = end
        return operands.count == 1 ? first : combine(operands)
    }

    /// Reads a negation, an expression in parentheses, a quantifier or a comparison.
    private mutating func operand() throws(FilterError) -> FilterSyntax? {
        guard depth <= Self.maxDepth else {
            throw scanner.error(rule: "grouping", "more than \(Self.maxDepth) levels of nesting")
        }
        depth += 1
        defer { depth -= 1 }
        let start = scanner.offset
        if scanner.take("not"), scanner.skipWhitespace(), let negated = try operand() { return .not(negated) }
        scanner.offset = start
        if scanner.take("(") {
            scanner.skipWhitespace()
            if let inner = try disjunction() {
                scanner.skipWhitespace()
                guard scanner.take(")") else { throw scanner.error(rule: "grouping", "Unmatched parentheses") }
                return inner
            }
            scanner.offset = start
            return nil
        }
        if let comparison = try selectorComparison() { return comparison }
        scanner.offset = start
        if let membership = try membership() { return membership }
        scanner.offset = start
        if let quantifier = try quantifier() { return quantifier }
        scanner.offset = start
        return nil
    }

    // MARK: Comparisons

    /// Reads a comparison that starts with a selector. The caller resets the offset after a nil result.
    private mutating func selectorComparison() throws(FilterError) -> FilterSyntax? {
        guard let selector = try selector(), let (comparison, isNegated) = comparisonOperator(),
            let literal = comparison == .isEmpty ? "" : try literal()
        else { return nil }
        return .comparison(selector, comparison, isNegated: isNegated, literal: literal)
    }

    private mutating func comparisonOperator() -> (FilterSyntax.Operator, isNegated: Bool)? {
        if scanner.take(symbol: "==") { return (.equal, false) }
        if scanner.take(symbol: "!=") { return (.equal, true) }
        if scanner.take(words: ["contains"]) { return (.contains, false) }
        if scanner.take(words: ["not", "contains"]) { return (.contains, true) }
        if scanner.take(words: ["matches"]) { return (.matches, false) }
        if scanner.take(words: ["not", "matches"]) { return (.matches, true) }
        if scanner.take(words: ["is", "empty"], thenWhitespace: false) { return (.isEmpty, false) }
        if scanner.take(words: ["is", "not", "empty"], thenWhitespace: false) { return (.isEmpty, true) }
        return nil
    }

    /// Reads `VALUE in SELECTOR` or `VALUE not in SELECTOR`. The caller resets the offset after a nil result.
    private mutating func membership() throws(FilterError) -> FilterSyntax? {
        guard let literal = try literal() else { return nil }
        let isNegated = scanner.take(words: ["not", "in"])
        guard isNegated || scanner.take(words: ["in"]) else { return nil }
        guard let selector = try selector() else { throw scanner.error(rule: "match", "Invalid selector") }
        return .comparison(selector, .contains, isNegated: isNegated, literal: literal)
    }

    /// Reads a number, a quoted string, or a bare word in the form of a selector.
    private mutating func literal() throws(FilterError) -> String? {
        if let word = try dottedSelector(allowsIndexes: false) { return word.text }
        if let number = try scanner.number() { return number }
        return try scanner.string()
    }

    // MARK: Selectors

    private mutating func selector() throws(FilterError) -> FilterSyntax.Selector? {
        if let selector = try dottedSelector(allowsIndexes: true) { return selector }
        // A JSON pointer (RFC 6901) in double quotes.
        let start = scanner.offset
        guard scanner.takeExtension("\"/") else { return nil }
        scanner.offset = start
        guard let pointer = try scanner.string() else { return nil }
        let names = pointer.dropFirst().split(separator: "/", omittingEmptySubsequences: false)
        return FilterSyntax.Selector(
            names: names.map { String($0.replacing("~1", with: "/").replacing("~0", with: "~")) }, allowsIndexes: true)
    }

    private mutating func dottedSelector(allowsIndexes: Bool) throws(FilterError) -> FilterSyntax.Selector? {
        guard let first = scanner.identifier() else { return nil }
        var selector = FilterSyntax.Selector(names: [first])
        while true {
            let end = scanner.offset
            if scanner.take(".") {
                if let name = scanner.identifier() {
                    selector.names.append(name)
                } else if allowsIndexes, let index = scanner.index() {
                    selector.names.append(index)
                    selector.allowsIndexes = true
                } else {
                    scanner.offset = end
                    return selector
                }
            } else if scanner.take("[") {
                scanner.skipWhitespace()
                guard let name = try scanner.string() else { throw scanner.error(rule: "index", "Invalid index") }
                scanner.skipWhitespace()
                guard scanner.take("]") else { throw scanner.error(rule: "index", "Unclosed index expression") }
                selector.names.append(name)
            } else {
                return selector
            }
        }
    }

    // MARK: Quantifiers

    /// Reads `any SELECTOR as NAMES { EXPRESSION }`. The caller resets the offset after a nil result.
    private mutating func quantifier() throws(FilterError) -> FilterSyntax? {
        let requiresAll = scanner.takeExtension("all")
        guard requiresAll || scanner.takeExtension("any"), scanner.skipWhitespace(), let selector = try selector(),
            scanner.take(words: ["as"]), let variables = variables(), scanner.take(symbol: "{"),
            let body = try disjunction()
        else { return nil }
        scanner.skipWhitespace()
        guard scanner.take("}") else { return nil }
        return .quantifier(requiresAll: requiresAll, selector, variables, body: body)
    }

    private mutating func variables() -> FilterSyntax.Variables? {
        let key = scanner.identifier()
        guard key != nil || scanner.take("_") else { return nil }
        guard scanner.take(symbol: ",") else { return key.map(FilterSyntax.Variables.single) }
        let value = scanner.identifier()
        guard value != nil || scanner.take("_") else { return nil }
        return .pair(key: key, value: value)
    }
}
