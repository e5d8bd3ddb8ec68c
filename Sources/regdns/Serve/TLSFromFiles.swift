import Logging
import Synchronization
import TLS

/// What takes other certificates for connections that come.
protocol RenewableTLS: Sendable {
    func renew(_ parts: TLSParts) throws(TLSPartError)
}

extension ClientTLS: RenewableTLS {}
extension ServerTLS: RenewableTLS {}

/// One side of TLS connections, with the files that its certificates come from.
final class TLSFromFiles<Side: RenewableTLS>: Sendable {
    private struct State {
        var followed: FollowedFiles
        /// When the certificate in use ends, in seconds since 1970; nil when there is none.
        var end: Int64?
        /// Why the files were not taken when they were read last.
        var problem: UserError?
        /// The files were not taken once, and somebody may still be writing them.
        var isDoubtful = false
    }

    let side: Side
    let files: CertificateFiles
    /// What the connections lead to, for the log.
    private let purpose: String
    private let state: Mutex<State>

    /// Reads the files.
    init(
        _ files: CertificateFiles, for purpose: String, _ make: (TLSParts) throws(TLSPartError) -> Side
    ) throws(UserError) {
        self.files = files
        self.purpose = purpose
        var followed = FollowedFiles()
        let parts = try files.read(&followed)
        do {
            side = try make(parts)
            state = Mutex(State(followed: followed, end: try parts.certificateEnd))
        } catch {
            throw files.error(error)
        }
    }

    /// Why the files were not taken when they were read last; nil when they were.
    var problem: String? { state.withLock { $0.problem?.place } }

    var certificateEnd: Int64? { state.withLock { $0.end } }

    /// Reads the files again if they have changed. What is wrong with them counts when it is still wrong the next time.
    func look(_ logger: Logger) {
        let (haveChanged, isDoubtful) = state.withLock { ($0.followed.haveChanged, $0.isDoubtful) }
        if haveChanged || isDoubtful { reload(logger, isSure: isDoubtful && !haveChanged) }
    }

    /// Reads the files again, for the connections that come. Those that are broken leave everything as it was; the log
    /// is told once.
    ///
    /// - Parameter isSure: false for files that may be half written.
    func reload(_ logger: Logger, isSure: Bool = true) {
        var followed = FollowedFiles()
        do throws(UserError) {
            let end = try renew(&followed)
            state.withLock { $0 = State(followed: followed, end: end) }
            logger.notice("reloaded TLS certificates for \(purpose)")
        } catch {
            let isNew = state.withLock { state in
                defer { if isSure { state.problem = error } }
                state.followed = followed
                state.isDoubtful = !isSure
                return isSure && state.problem != error
            }
            if isNew { logger.error("\(error.place); keeping the current certificates") }
        }
    }

    private func renew(_ followed: inout FollowedFiles) throws(UserError) -> Int64? {
        let parts = try files.read(&followed)
        do {
            try side.renew(parts)
            return try parts.certificateEnd
        } catch {
            throw files.error(error)
        }
    }
}

/// TLS to the store.
typealias StoreTLS = TLSFromFiles<ClientTLS>

extension StoreTLS {
    /// - Parameter protocols: what is spoken over TLS, as ALPN names it.
    convenience init(_ files: CertificateFiles, protocols: [String]) throws(UserError) {
        try self.init(files, for: "the store") { (parts) throws(TLSPartError) in
            try ClientTLS(parts, protocols: protocols)
        }
    }
}
