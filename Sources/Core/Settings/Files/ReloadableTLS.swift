import Files
package import Logging
import Synchronization
package import TLS

/// A TLS configuration whose certificates can be replaced for future connections.
package protocol RenewableTLS: Sendable {
    func renew(_ material: TLSMaterial) throws(TLSMaterialError)
}

extension ClientTLS: RenewableTLS {}
extension ServerTLS: RenewableTLS {}

/// A client or server TLS configuration that is loaded from files and can be reloaded.
package final class ReloadableTLS<Configuration: RenewableTLS>: Sendable {
    private struct State {
        var watched: WatchedFiles
        /// The current certificate and CAs.
        var credentials: [ExpiringCredential]
        /// Nil unless the node issues its own certificate.
        var issued: IssuedCertificate?
        /// The error from the last reload.
        var problem: UserError?
        /// Whether a reload failed on files that may still be being written, and must be retried.
        var needsRetry = false
    }

    /// The `ClientTLS` or `ServerTLS` that a reload updates in place.
    package let side: Configuration
    package let files: CertificateFiles
    /// What the connections are for, as named in log messages.
    private let purpose: String
    private let state: Mutex<State>

    /// Loads the files and builds the configuration with `make`.
    package init(
        _ files: CertificateFiles, for purpose: String, _ make: (TLSMaterial) throws(TLSMaterialError) -> Configuration
    ) throws(UserError) {
        self.files = files
        self.purpose = purpose
        var watched = WatchedFiles()
        let (material, issued) = try files.load(&watched)
        do {
            side = try make(material)
            state = Mutex(State(watched: watched, credentials: try files.credentials(in: material), issued: issued))
        } catch {
            throw files.error(error)
        }
    }

    /// The error from the last reload, or nil if it succeeded.
    package var problem: String? { state.withLock { $0.problem?.summary } }

    /// The certificate and the CAs that are in use.
    package var credentials: [ExpiringCredential] { state.withLock { $0.credentials } }
    /// In Unix seconds, or nil if there is no certificate.
    package var certificateExpiry: Int64? { credentials.first { $0.kind == .certificate }?.expiry }

    /// Returns `side` for a new connection. It first renews a certificate that is due, so that no handshake fails after
    /// the clock has jumped or the machine was suspended.
    package func current(logger: Logger) -> Configuration {
        renewIfDue(names: nil, logger)
        return side
    }

    /// Reloads the files if they have changed, and renews the node's own certificate if it is due or its addresses have
    /// changed. An error in a file is reported only if it persists until the next call.
    package func reloadIfChanged(logger: Logger) {
        renewIfDue(names: files.subject?.names(), logger)
        let (haveChanged, needsRetry) = state.withLock { ($0.watched.haveChanged, $0.needsRetry) }
        if haveChanged || needsRetry { reload(logger, filesAreComplete: needsRetry && !haveChanged) }
    }

    /// Reloads the files for future connections. If they are invalid, the current certificates stay in use and the
    /// error is logged once.
    ///
    /// - Parameter filesAreComplete: Whether the files are known to be completely written. If not, an error is not
    ///   reported yet.
    package func reload(_ logger: Logger, filesAreComplete: Bool = true) {
        var watched = WatchedFiles()
        do throws(UserError) {
            let (material, issued) = try files.load(&watched)
            let credentials: [ExpiringCredential] = try use(material)
            state.withLock { $0 = State(watched: watched, credentials: credentials, issued: issued) }
            logger.notice("reloaded TLS certificates for \(purpose)")
        } catch {
            let isNew = state.withLock { state in
                defer { if filesAreComplete { state.problem = error } }
                state.watched = watched
                state.needsRetry = !filesAreComplete
                return filesAreComplete && state.problem != error
            }
            if isNew { logger.error("\(error.summary); keeping the current certificates") }
        }
    }

    /// - Parameter names: The node's current names, or nil to assume that they have not changed.
    private func renewIfDue(names: CertificateNames?, _ logger: Logger) {
        guard let now = files.subject?.now() else { return }
        let renewed: IssuedCertificate? = state.withLock { state in
            guard let old = state.issued else { return nil }
            let wanted: CertificateNames = names ?? old.names
            guard old.isDue(at: now) || wanted != old.names else { return nil }
            // The same CA has signed before, so only a lack of memory can fail here. The next call tries again.
            guard let new = try? old.renewed(names: wanted, now: now), let credentials = try? use(new.material) else {
                return nil
            }
            state.issued = new
            state.credentials = credentials
            return new
        }
        if let renewed { logger.notice("renewed the TLS certificate for \(purpose): \(renewed.names)") }
    }

    /// Applies the certificates, and returns their expiry times.
    private func use(_ material: TLSMaterial) throws(UserError) -> [ExpiringCredential] {
        do {
            try side.renew(material)
            return try files.credentials(in: material)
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
        try self.init(files, for: "the store") { (material) throws(TLSMaterialError) in
            try ClientTLS(material, protocols: protocols)
        }
    }
}
