import Basics
import JSON

/// An instance's locality is stored as a *mark*, in a place that releases up to 0.3.0 preserve: a leading field of
/// `extra` or, because they rebuild the `extra` of a Consul service, a key of its metadata.
///
/// The mark is a `Locality`, or `REGION/*` if it only adds a region to the zone that the instance's own data names.
extension InstanceAttributes {
    /// The metadata key of a Consul service's mark.
    package static let localityKey: String = "regdns-locality"
    private static let impliedZoneSuffix: String = "/*"

    /// The locality that the instance states, whether explicitly or in its own data.
    package var locality: Locality? {
        guard record.rare != nil else { return nil }
        guard let mark = localityMark else { return impliedLocality }
        let marked: Locality? = Locality(mark)
        if marked?.zone.isEmpty == false { return marked }
        let region: String? = (marked ?? Locality(String(mark.dropLast())))?.region
        return impliedLocality?.withDefault(region: region) ?? marked
    }

    /// The locality that overrides the instance's own data.
    package var explicitLocality: Locality? {
        get { localityMark.flatMap { Locality($0) } }
        set { self = replacing(mark: newValue?.description) }
    }

    /// Returns a copy in which a bare zone has the region.
    package func withDefault(region: String?) -> InstanceAttributes {
        guard let region, locality?.region.isEmpty == true else { return self }
        let explicit: Locality? = explicitLocality?.withDefault(region: region)
        return replacing(mark: explicit?.description ?? region + Self.impliedZoneSuffix)
    }

    /// Returns a copy in which the instance's own data names the zone again, in the same region.
    package func removingExplicitZone() -> InstanceAttributes {
        guard let explicit = explicitLocality, impliedLocality != nil else { return self }
        return replacing(mark: explicit.region.isEmpty ? nil : explicit.region + Self.impliedZoneSuffix)
    }

    /// A client that reads an instance and writes it back repeats the locality that was derived from its data. That
    /// must not become explicit, or the client's changes to the metadata's `zone` would have no effect.
    fileprivate func ignoringLocality(repeatedFrom stored: () -> InstanceAttributes?) -> InstanceAttributes {
        guard let explicit = explicitLocality, impliedLocality != nil, let stored = stored(),
            stored.explicitLocality?.zone.isEmpty != false, stored.locality == explicit
        else { return self }
        return replacing(mark: stored.localityMark)
    }

    /// Cheaper than comparing `locality`.
    package func hasSameLocality(as other: InstanceAttributes) -> Bool {
        metadata == other.metadata && extra == other.extra && origin == other.origin || locality == other.locality
    }

    private var localityMark: String? {
        isConsulService ? Self.text(at: [Self.localityKey], in: metadata) : self[.locality]?.stringValue
    }

    /// The metadata's `zone`, or else Eureka's availability zone. Either may be any text, which then does not count.
    private var impliedLocality: Locality? {
        if let zone = Self.text(at: ["zone"], in: metadata).flatMap({ Locality($0) }) { return zone }
        guard !isConsulService else { return nil }
        return Self.text(at: ["dataCenterInfo", "metadata", "availability-zone"], in: extra).flatMap { Locality($0) }
    }

    private func replacing(mark: String?) -> InstanceAttributes {
        var copy: InstanceAttributes = self
        if !isConsulService {
            copy[.locality] = mark.map(JSONValue.string)
        } else if mark != localityMark {
            var fields: [(String, JSONValue)] = metadata.flatMap { try? JSONValue.parse($0) }?.objectValue ?? []
            fields.removeAll { $0.0 == Self.localityKey }
            if let mark { fields.insert((Self.localityKey, .string(mark)), at: 0) }
            copy = replacing(metadata: JSONValue.object(fields).serialized())
        }
        return copy
    }

    private static func text(at path: [String], in document: [UInt8]?) -> String? {
        // Searching is much cheaper than parsing.
        guard let document, let last = path.last, document.contains(text: last) else { return nil }
        return path.reduce(JSONSlice(document)) { $0?.fields.first(named: $1) }?.stringValue
    }
}

extension Registration {
    /// Gives a bare zone the region of the node that registers it, so that all nodes agree on it.
    ///
    /// - Parameter stored: The entry that a client's registration replaces.
    package func withDefault(region: String?, over stored: @autoclosure () -> Entry? = nil) -> Registration {
        var registration: Registration = self
        registration.instance = instance?.ignoringLocality { stored()?.instance }.withDefault(region: region)
        return registration
    }
}
