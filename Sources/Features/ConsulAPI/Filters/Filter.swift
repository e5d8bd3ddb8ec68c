import JSON
import RE2

/// A filter expression that `FilterCompiler` has checked, so evaluating it cannot fail.
indirect enum Filter {
    case and([Filter])
    case or([Filter])
    case not(Filter)
    /// Negation applies to each value that the path selects. `Checks.Status != "critical"` therefore means that some
    /// check is not critical, and differs from `not Checks.Status == "critical"`.
    case comparison(Path, Test, isNegated: Bool)
    /// True if the body holds for some element of a list or entry of a map.
    case exists(Path, Filter)

    struct Path {
        /// The index of the quantifier variable that the path starts at, or nil if it starts at the filtered value.
        let variable: Int?
        let steps: [Step]
    }

    enum Step {
        /// A field of an object. An omitted field reads as `null`, which tests treat as the zero value.
        case field(String)
        case key(String)
        case index(Int)
        /// Continues with every element of a list. One match is enough.
        case eachElement
    }

    /// Strings are compared byte by byte, without Unicode normalization.
    enum Test {
        case equalsString(String)
        case equalsInteger(Int64)
        case equalsBoolean(Bool)
        case hasSubstring(String)
        case hasElement(String)
        case hasKey(String)
        case isEmpty
        case matches(Pattern)
    }

    func matches(_ value: JSONValue, budget: FilterBudget = FilterBudget()) -> Bool {
        matches(value, variables: [], budget)
    }

    private func matches(_ root: JSONValue, variables: [JSONValue], _ budget: FilterBudget) -> Bool {
        func start(_ path: Path) -> JSONValue { path.variable.map { variables[$0] } ?? root }
        budget.spend(1)
        guard !budget.isExhausted else { return false }
        switch self {
        case .and(let operands): return operands.allSatisfy { $0.matches(root, variables: variables, budget) }
        case .or(let operands): return operands.contains { $0.matches(root, variables: variables, budget) }
        case .not(let operand): return !operand.matches(root, variables: variables, budget)
        case .comparison(let path, let test, let isNegated):
            return Self.someValue(at: path.steps[...], in: start(path), budget) { value in
                value.map { test.holds(for: $0, budget) != isNegated } ?? test.resultForMissingKey(isNegated: isNegated)
            }
        case .exists(let path, let body):
            return Self.someValue(at: path.steps[...], in: start(path), budget) { collection in
                let entries = Self.entries(of: collection ?? .null)
                budget.spend(entries.count * FilterBudget.stepsPerValue)
                return entries.contains { body.matches(root, variables: variables + $0, budget) }
            }
        }
    }

    /// Returns whether `predicate` holds for a value at the end of the steps. It gets nil for a missing key or index.
    private static func someValue(
        at steps: ArraySlice<Step>, in value: JSONValue, _ budget: FilterBudget,
        satisfies predicate: (JSONValue?) -> Bool
    ) -> Bool {
        budget.spend(FilterBudget.stepsPerValue)
        let next: JSONValue?
        switch steps.first {
        case nil: return predicate(value)
        case .eachElement?:
            return (value.arrayValue ?? []).contains {
                someValue(at: steps.dropFirst(), in: $0, budget, satisfies: predicate)
            }
        case .field(let name)?: next = value.field(exactly: name) ?? .null
        case .key(let name)?: next = value.field(exactly: name)
        case .index(let index)?: next = value.arrayValue?.dropFirst(index).first
        }
        guard let next else { return predicate(nil) }
        return someValue(at: steps.dropFirst(), in: next, budget, satisfies: predicate)
    }

    /// Returns the key or index, and the value, of each entry.
    private static func entries(of collection: JSONValue) -> [[JSONValue]] {
        switch collection {
        case .array(let elements): elements.enumerated().map { [.number("\($0.offset)"), $0.element] }
        case .object(let fields): fields.map { [.string($0.0), $0.1] }
        default: []
        }
    }
}

extension Filter.Test {
    fileprivate func holds(for value: JSONValue, _ budget: FilterBudget) -> Bool {
        switch self {
        case .equalsString(let wanted): return (value.stringValue ?? "").utf8.elementsEqual(wanted.utf8)
        case .equalsInteger(let wanted): return (value.int64Value ?? 0) == wanted
        case .equalsBoolean(let wanted): return (value.boolValue ?? false) == wanted
        case .hasSubstring(let wanted):
            let text = (value.stringValue ?? "").utf8
            budget.spend(text.count + wanted.utf8.count)
            return wanted.isEmpty || text.firstRange(of: wanted.utf8) != nil
        case .hasElement(let wanted):
            let elements = value.arrayValue ?? []
            budget.spend(elements.count)
            return elements.contains(.string(wanted))
        case .hasKey(let wanted): return value.field(exactly: wanted) != nil
        case .matches(let pattern):
            return pattern.occurs(in: value.stringValue ?? "", remainingSteps: &budget.remainingSteps)
        case .isEmpty:
            if case .object(let fields) = value { return fields.isEmpty }
            return value.arrayValue?.isEmpty ?? true
        }
    }

    fileprivate func resultForMissingKey(isNegated: Bool) -> Bool {
        switch self {
        // In Consul, both `matches` and `not matches` are true for a missing key.
        case .matches: true
        case .isEmpty: !isNegated
        default: isNegated
        }
    }
}

extension JSONValue {
    fileprivate func field(exactly name: String) -> JSONValue? {
        guard case .object(let fields) = self else { return nil }
        return fields.first { $0.0.utf8.elementsEqual(name.utf8) }?.1
    }
}
