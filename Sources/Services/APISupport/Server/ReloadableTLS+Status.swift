package import ServerRuntime
package import Settings

extension ReloadableTLS {
    /// Reports a failed reload.
    package var degradations: [Degradation] { problem.map { [Degradation(what: "certificates", why: $0)] } ?? [] }
}
