import Basics
package import RegistryStore
package import ServerRuntime
package import Settings

extension ReloadableTLS {
    /// How long before a certificate expires the status starts to warn about it.
    private static var noticeSeconds: Int64 { 14 * 86_400 }

    /// The problems of a listener's certificate: a failed reload, and a near or past expiry.
    package func degradations(_ clock: RegistryClock) -> [Degradation] {
        var list: [Degradation] = []
        if let problem { list.append(.init(what: "certificates", why: problem)) }
        if let expiry = certificateExpiry, let file = files.certificate {
            let now = clock.unixMilliseconds() / 1000
            let text = CivilTime(unixMilliseconds: expiry * 1000).rfc3339
            if expiry - now < Self.noticeSeconds {
                let tense = expiry > now ? "expires" : "expired"
                list.append(.init(what: "certificates", why: "\(file.location) \(file.path) \(tense) at \(text)"))
            }
        }
        return list
    }
}
