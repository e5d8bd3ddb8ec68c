import RE2

/// Checks a parsed expression against a `Schema`, and converts its selectors and literals for evaluation.
struct FilterCompiler {
    /// The maximum nesting depth of `any` and `all`, whose costs multiply. No type has deeper lists.
    static let maxQuantifierDepth = 2

    private let schema: Schema
    /// The variables in scope, in the order of `Filter.Path.variable`. Each quantifier adds its key and its value.
    private var variables: [(name: String?, schema: Schema)] = []
    /// The number of instructions that are left for the expression's regular expressions.
    private var patternBudget = Pattern.maxInstructions

    static func compile(_ text: String, for schema: Schema) throws(FilterError) -> Filter {
        var compiler = FilterCompiler(schema: schema)
        return try compiler.compile(try FilterParser.parse(text))
    }

    private init(schema: Schema) { self.schema = schema }

    private mutating func compile(_ syntax: FilterSyntax) throws(FilterError) -> Filter {
        switch syntax {
        case .and(let operands): return .and(try compile(operands))
        case .or(let operands): return .or(try compile(operands))
        case .not(let operand): return .not(try compile(operand))
        case .comparison(let selector, let comparison, let isNegated, let literal):
            let (path, type) = try resolve(selector)
            guard let test = try test(comparison, literal, of: selector, type) else {
                throw FilterError(
                    "Invalid match operator \"\(comparison.name(isNegated: isNegated))\" for selector "
                        + GoLiteral.quote(selector.text))
            }
            return .comparison(path, test, isNegated: isNegated)
        case .quantifier(let requiresAll, let selector, let names, let body):
            let (path, type) = try resolve(selector)
            try declare(names, over: type, selector)
            defer { variables.removeLast(2) }
            let body = try compile(body)
            // "All match" means that none fails to match.
            return requiresAll ? .not(.exists(path, .not(body))) : .exists(path, body)
        }
    }

    private mutating func compile(_ operands: [FilterSyntax]) throws(FilterError) -> [Filter] {
        var filters: [Filter] = []
        for operand in operands { filters.append(try compile(operand)) }
        return filters
    }

    private mutating func declare(
        _ names: FilterSyntax.Variables, over type: Schema, _ selector: FilterSyntax.Selector
    ) throws(FilterError) {
        guard variables.count < 2 * Self.maxQuantifierDepth else {
            throw FilterError("\"any\" and \"all\" can be nested at most \(Self.maxQuantifierDepth) levels deep")
        }
        if case .pair(let key?, let value) = names, key == value {
            throw FilterError("\(GoLiteral.quote(key)) cannot name both the index and the value")
        }
        switch (type, names) {
        case (.list(let element), .single(let name)): variables += [(nil, .integer), (name, element)]
        case (.list(let element), .pair(let key, let value)): variables += [(key, .integer), (value, element)]
        case (.map(let element), .single(let name)): variables += [(name, .string), (nil, element)]
        case (.map(let element), .pair(let key, let value)): variables += [(key, .string), (value, element)]
        default: throw FilterError("Selector \(GoLiteral.quote(selector.text)) is not a list or a map")
        }
    }

    /// Returns the path of a selector and the type at its end.
    private func resolve(_ selector: FilterSyntax.Selector) throws(FilterError) -> (Filter.Path, Schema) {
        let variable = variables.lastIndex { $0.name == selector.names.first }
        var type = variable.map { variables[$0].schema } ?? schema
        var steps: [Filter.Step] = []
        for (position, name) in selector.names.enumerated().dropFirst(variable == nil ? 0 : 1) {
            if case .list(let element) = type {
                if selector.allowsIndexes, let index = Int(name), index >= 0 {
                    steps.append(.index(index))
                    type = element
                    continue
                }
                steps.append(.eachElement)
                type = element
            }
            if case .map(let value) = type {
                steps.append(.key(name))
                type = value
            } else if case .object(let fields) = type, let field = fields[name] {
                steps.append(.field(name))
                type = field
            } else {
                let invalid = selector.names[...position].joined(separator: ".")
                throw FilterError("Selector \(GoLiteral.quote(invalid)) is not valid")
            }
        }
        return (Filter.Path(variable: variable, steps: steps), type)
    }

    /// Returns nil if the type does not support the operator.
    private mutating func test(
        _ comparison: FilterSyntax.Operator, _ literal: String, of selector: FilterSyntax.Selector, _ type: Schema
    ) throws(FilterError) -> Filter.Test? {
        if case (.matches, .string) = (comparison, type) {
            do {
                return .matches(try Pattern(literal, budget: &patternBudget))
            } catch {
                throw FilterError("Failed to compile regular expression \(GoLiteral.quote(literal)): \(error.message)")
            }
        }
        do {
            switch (comparison, type) {
            case (.equal, .string): return .equalsString(literal)
            case (.equal, .integer): return .equalsInteger(try GoLiteral.integer(literal))
            case (.equal, .boolean): return .equalsBoolean(try GoLiteral.boolean(literal))
            case (.contains, .string): return .hasSubstring(literal)
            case (.contains, .list(.string)): return .hasElement(literal)
            case (.contains, .map): return .hasKey(literal)
            case (.isEmpty, .list), (.isEmpty, .map): return .isEmpty
            default: return nil
            }
        } catch {
            throw FilterError(
                "Failed to coerce value \(GoLiteral.quote(literal)) for selector \(GoLiteral.quote(selector.text)): "
                    + error.message)
        }
    }
}
