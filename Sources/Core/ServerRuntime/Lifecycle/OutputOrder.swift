/// The order of parts in machine-readable output, which is kept stable across releases and differs from the startup
/// order.
///
/// Parts that are not listed come last, in startup order.
package struct OutputOrder {
    private let ranks: [ObjectIdentifier: Int]

    package init(_ types: [any ServerPart.Type]) {
        ranks = Dictionary(uniqueKeysWithValues: types.enumerated().map { (ObjectIdentifier($1), $0) })
    }

    package func sort(_ parts: [any ServerPart]) -> [any ServerPart] {
        parts.enumerated().map { (rank: ranks[ObjectIdentifier(type(of: $1))] ?? .max, number: $0, part: $1) }
            .sorted { ($0.rank, $0.number) < ($1.rank, $1.number) }.map(\.part)
    }
}
