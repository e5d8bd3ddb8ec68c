import Basics
import DNSServer

/// Builds a site's copy from the messages of one stream. It performs no I/O.
struct CopyBuilder {
    struct Commit {
        let copy: SiteCopy
        /// The services that have changed since the last commit, or nil if any may have.
        let services: Set<String>?
    }

    let site: String
    let maxBytes: Int
    /// Nil before the first snapshot.
    private var copy: SiteCopy?
    /// The copy that is served until a snapshot is complete.
    private var previous: SiteCopy?
    private var changed: Set<String>?
    /// Returns the lowercased services whose policy names the site.
    private let failoverServices: () -> Set<String>
    /// The `failoverServices` when the first service was omitted.
    private var preferred: Set<String> = []
    private var hasRemovals: Bool = false

    /// Beyond this number, it is cheaper to invalidate all responses.
    private static let maxChangedServices: Int = 4_096

    init(site: String, maxBytes: Int, previous: SiteCopy?, failoverServices: @escaping () -> Set<String>) {
        self.site = site
        self.maxBytes = maxBytes
        self.previous = previous
        self.failoverServices = failoverServices
    }

    /// Whether a new snapshot may bring back a service that was omitted.
    var wantsSnapshot: Bool {
        copy?.omittedServices.isEmpty == false && (hasRemovals || preferred != failoverServices())
    }

    /// Returns the copy when it is ready to be served. After an error, the last one that was returned stays valid.
    ///
    /// - Parameter now: Unix milliseconds.
    mutating func apply(_ message: ExportMessage, now: Int64) throws(LinkError) -> Commit? {
        switch message {
        case .snapshot(let name):
            guard name == site else { throw LinkError("belongs to the site \(PlainText.quoted(name))") }
            previous = exchange(&copy, with: SiteCopy()) ?? previous
            changed = nil
        case .put(let instance):
            let key: ExportedInstance.Key = instance.key
            guard copy?.omits(key.service) == false else { break }
            let known: SiteCopy.Instance? = (previous ?? copy)?.instance(id: key.id, of: key.service)
            copy?.put(instance.copied(replacing: known, now: now))
            changed?.insert(key.service)
        case .remove(let key):
            hasRemovals = true
            guard copy?.omits(key.service) == false else { break }
            copy?.remove(id: key.id, of: key.service)
            changed?.insert(key.service)
        case .commit:
            previous = nil
            if let copy { return Commit(copy: copy, services: exchange(&changed, with: [])) }
        }
        if changed?.count ?? 0 > Self.maxChangedServices { changed = nil }
        guard let bytes = copy?.bytes else { throw LinkError("did not start with a snapshot") }
        if bytes > maxBytes { try makeRoom() }
        return nil
    }

    /// Omits whole services, because a part of one would receive all of its traffic. The largest go first, and those
    /// that a policy needs go last, unless one would displace most others.
    private mutating func makeRoom() throws(LinkError) {
        if copy?.omittedServices.isEmpty == true {
            preferred = failoverServices()
            hasRemovals = false
        }
        let order: [(rank: Int, bytes: Int, service: String)] = (copy?.serviceSizes ?? []).map {
            (preferred.contains($0.service) && $0.bytes <= maxBytes / 10 * 8 ? 0 : 1, $0.bytes, $0.service)
        }
        changed = nil
        for candidate in order.sorted(by: >) {
            copy?.omit(candidate.service)
            // The margin keeps this from running for every further instance.
            if copy?.bytes ?? 0 <= maxBytes / 10 * 9 { return }
        }
        var error = LinkError(Self.overLimitText(maxBytes))
        error.isOverLimit = true
        throw error
    }

    static func overLimitText(_ maxBytes: Int) -> String {
        "exports more than fits in \(maxBytes >> 10) KiB; raise --memory-limit here, or narrow --export there"
    }
}
