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
    private var changed: Set<String>?

    /// Beyond this number, it is cheaper to invalidate all responses.
    private static let maxChangedServices: Int = 4_096

    init(site: String, maxBytes: Int) {
        self.site = site
        self.maxBytes = maxBytes
    }

    /// Returns the copy when it is ready to be served. After an error, the last one that was returned stays valid.
    mutating func apply(_ message: ExportMessage) throws(LinkError) -> Commit? {
        switch message {
        case .snapshot(let name):
            guard name == site else { throw LinkError("belongs to the site \(PlainText.quoted(name))") }
            copy = SiteCopy()
            changed = nil
        case .put(let instance):
            copy?.put(instance.registration, subdomains: instance.subdomains)
            changed?.insert(instance.key.service)
        case .remove(let key):
            copy?.remove(id: key.id, of: key.service)
            changed?.insert(key.service)
        case .commit:
            if let copy { return Commit(copy: copy, services: exchange(&changed, with: [])) }
        }
        if changed?.count ?? 0 > Self.maxChangedServices { changed = nil }
        guard let bytes = copy?.bytes else { throw LinkError("did not start with a snapshot") }
        guard bytes > maxBytes else { return nil }
        var error = LinkError(
            "exports more than fits in \(maxBytes >> 10) KiB; raise --memory-limit here, or narrow --export there")
        error.isOverLimit = true
        throw error
    }
}
