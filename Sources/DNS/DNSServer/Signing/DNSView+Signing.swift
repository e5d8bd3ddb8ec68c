extension DNSView {
    /// Signs the zones of `signer`, and follows its changes. Call this once, before the signer is reloaded.
    package func use(signer: any ZoneSigner) {
        setSigning(OnlineSigning(signer, zones: signer.signedZones))
        signer.observeChanges { [weak self] zones in
            // The view retains the signer, so capturing it here would be a cycle.
            guard let self, let signer = base.zones.signing?.signer else { return }
            setSigning(OnlineSigning(signer, zones: zones))
        }
    }
}

extension DNSServerService {
    /// Signs the zones of `signer`, and follows its changes. Call this once, before or after `bind`.
    package func use(signer: any ZoneSigner) { view.use(signer: signer) }
}
