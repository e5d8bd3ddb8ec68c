import Files
package import Logging
import Synchronization
package import TLS

/// A TLS configuration whose certificates can be replaced for future connections.
package protocol RenewableTLS: Sendable {
    func renew(_ parts: TLSMaterial) throws(TLSMaterialError)
}

extension ClientTLS: RenewableTLS {}
extension ServerTLS: RenewableTLS {}

/// A client or server TLS configuration that is loaded from files and can be reloaded.
package final class ReloadableTLS<Side: RenewableTLS>: Sendable {
    private struct State {
        var followed: WatchedFiles
        /// The current certificate's expiry time in Unix seconds, or nil if there is no certificate.
        var end: Int64?
        /// The error from the last reload.
        var problem: UserError?
        /// Whether a reload failed on files that may still be being written, and must be retried.
        var isDoubtful = false
    }

    package let side: Side
    package let files: CertificateFiles
    /// What the connections are for, as named in log messages.
    private let purpose: String
    private let state: Mutex<State>

    /// Loads the files and builds the configuration with `make`.
    package init(
        _ files: CertificateFiles, for purpose: String, _ make: (TLSMaterial) throws(TLSMaterialError) -> Side
    ) throws(UserError) {
        self.files = files
        self.purpose = purpose
        var followed = WatchedFiles()
        let parts = try files.read(&followed)
        do {
            side = try make(parts)
            state = Mutex(State(followed: followed, end: try parts.certificateExpiry))
        } catch {
            throw files.error(error)
        }
    }

    /// The error from the last reload, or nil if it succeeded.
    package var problem: String? { state.withLock { $0.problem?.summary } }

    package var certificateExpiry: Int64? { state.withLock { $0.end } }

    /// Reloads the files if they have changed. An error is reported only if it persists until the next call.
    package func reloadIfChanged(logger: Logger) {
        let (haveChanged, isDoubtful) = state.withLock { ($0.followed.haveChanged, $0.isDoubtful) }
        if haveChanged || isDoubtful { reload(logger, filesAreComplete: isDoubtful && !haveChanged) }
    }

    /// Reloads the files for future connections. If they are invalid, the current certificates stay in use and the
    /// error is logged once.
    ///
    /// - Parameter filesAreComplete: Whether the files are known to be completely written. If not, an error is not
    ///   reported yet.
    package func reload(_ logger: Logger, filesAreComplete: Bool = true) {
        var followed = WatchedFiles()
        do throws(UserError) {
            let end = try renew(&followed)
            state.withLock { $0 = State(followed: followed, end: end) }
            logger.notice("reloaded TLS certificates for \(purpose)")
        } catch {
            let isNew = state.withLock { state in
                defer { if filesAreComplete { state.problem = error } }
                state.followed = followed
                state.isDoubtful = !filesAreComplete
                return filesAreComplete && state.problem != error
            }
            if isNew { logger.error("\(error.summary); keeping the current certificates") }
        }
    }

    /// Reads and applies the files. Returns the certificate's expiry time in Unix seconds, if there is a certificate.
    private func renew(_ followed: inout WatchedFiles) throws(UserError) -> Int64? {
        let parts = try files.read(&followed)
        do {
            try side.renew(parts)
            return try parts.certificateExpiry
        } catch {
            throw files.error(error)
        }
    }
}

/// The TLS configuration for connections to the external store.
package typealias StoreTLS = ReloadableTLS<ClientTLS>

extension StoreTLS {
    /// - Parameter protocols: The ALPN protocol names to offer.
    package convenience init(_ files: CertificateFiles, protocols: [String]) throws(UserError) {
        try self.init(files, for: "the store") { (parts) throws(TLSMaterialError) in
            try ClientTLS(parts, protocols: protocols)
        }
    }
}
