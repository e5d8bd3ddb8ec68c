/// Runs several related targets as one. The first byte of an input selects the target that gets the rest.
struct TargetGroup: FuzzTarget {
    let name: String
    let parsers: [Parser]
    /// New parts go at the end, because saved inputs refer to the parts by index.
    let parts: [any FuzzPart]

    var maximumLength: Int { 1 + (parts.map(\.maximumLength).max() ?? 0) }
    var dictionary: [String] { parts.flatMap(\.dictionary) }

    func seeds() throws -> [[UInt8]] {
        try parts.enumerated().flatMap { index, part in try part.seeds().map { [UInt8(index)] + $0 } }
    }

    func run(_ input: [UInt8]) throws {
        guard let index = input.first.map(Int.init), index < parts.count else { return }
        try parts[index].run(Array(input.dropFirst()))
    }
}
