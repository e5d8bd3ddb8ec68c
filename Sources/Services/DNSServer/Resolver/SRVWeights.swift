package import RegistryStore

/// Computes the SRV weights of the registrations that share one priority.
///
/// If any of them has an explicit weight, all weights are served as registered. Otherwise they are scaled to a sum of
/// about 100, as in SkyDNS.
package struct SRVWeights {
    /// The weight of a registration that has none.
    static let defaultWeight = 100
    private static let scaledSum = 100.0

    package private(set) var sum = 0
    package private(set) var isScaled: Bool

    init(isScaled: Bool = true) { self.isScaled = isScaled }

    mutating func add(_ weight: Int, isExplicit: Bool) {
        sum += weight
        if isExplicit { isScaled = false }
    }

    /// The weight in the SRV record of a registration that has been added.
    package func served(_ weight: Int) -> UInt16 {
        guard isScaled, weight > 0 else { return UInt16(clamping: weight) }
        // SkyDNS's order of floating-point operations. The result must not round to 0, which HAProxy treats as "drain".
        return UInt16(clamping: max(1, Int((Self.scaledSum / Double(sum) * Double(weight)).rounded(.down))))
    }
}

extension Registration {
    /// The weight with the default applied, clamped to the range of the SRV field.
    package var unscaledWeight: Int { Int(UInt16(clamping: srvWeight ?? SRVWeights.defaultWeight)) }

    /// Whether its weight was set through the HTTP API (which the CLI uses) or in a catalog file. The origin is stored
    /// and replicated with the instance, so every node comes to the same result.
    package var hasExplicitWeight: Bool {
        guard weight != 0, let origin = instance?.origin else { return false }
        return origin == "amalgam8" || origin.utf8.starts(with: "files@".utf8)
    }
}
