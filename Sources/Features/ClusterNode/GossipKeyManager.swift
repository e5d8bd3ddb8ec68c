package import FeatureAPI
import Logging
import Memberlist
import RegistryStore
package import Replication
import Settings
import Synchronization

/// Keeps the active gossip keys and the key file in sync.
///
/// Changes made through the HTTP API are written to the file, and changes to the file are applied on SIGHUP. Only one
/// change runs at a time.
final class GossipKeyManager: Sendable {
    private struct State {
        /// The keys in the file when it was last read or written.
        var fileKeys: [GossipKey]
        var isBusy = false
        /// The reason why the last reload of the key file failed.
        var problem: String?
    }

    private let settings: GossipKeys
    private let state: Mutex<State>

    init(_ settings: GossipKeys) {
        self.settings = settings
        state = Mutex(State(fileKeys: settings.fromFile))
    }

    // MARK: Locking

    /// Tries to acquire the lock for changing keys. `end` releases it.
    ///
    /// - Returns: False if another change is in progress.
    func begin() -> Bool {
        state.withLock { state in
            defer { state.isBusy = true }
            return !state.isBusy
        }
    }

    func end() { state.withLock { $0.isBusy = false } }

    // MARK: Persistence

    /// Writes the keys of `chain` to the key file, if there is one. Call this before activating them.
    ///
    /// - Throws: If they cannot be saved. The active keys must then stay unchanged.
    func persist(_ chain: KeyChain) throws(UserError) {
        guard let file = settings.file else { return }
        let known = state.withLock { $0.fileKeys }
        let wanted = chain.plainKeys.filter { !settings.given.contains($0) }
        guard wanted != known else { return }
        guard !wanted.isEmpty else {
            throw UserError(
                what: file.settingLocation, why: "cannot remove the last key from the key file",
                remedy: "install and use another key first, or start the node without the key file")
        }
        try file.write(wanted, known: known)
        state.withLock { $0.fileKeys = wanted }
    }

    /// Returns a warning, with a remedy, if a restart would not restore the active keys.
    func restartWarning(for chain: KeyChain) -> String? {
        let fileKeys = state.withLock { $0.fileKeys }
        let persisted = settings.given + fileKeys
        let first: GossipKey? = if case .key(let key)? = chain.sources.first { key } else { nil }
        guard Set(persisted) != Set(chain.plainKeys) || persisted.first != first && !persisted.isEmpty else {
            return nil
        }
        switch (settings.file, settings.explicitSource) {
        case (nil, nil): return "the key is only in memory and will be lost on restart; use --gossip-key-file"
        case (nil, let settingLocation?):
            return "a restart will revert to the keys in \(settingLocation); update it too, or use --gossip-key-file"
        case (let file?, nil):
            return "\(file.path) contains different keys, which a restart will load; send SIGHUP to load them now"
        case (let file?, let settingLocation?):
            return "a restart will revert to the keys in \(settingLocation), which take precedence over \(file.path); "
                + "update it too"
        }
    }

    /// Returns the changes made to the key file since it was last read or written. Call `markApplied` after applying
    /// them.
    ///
    /// - Throws: If the file is invalid.
    func update() throws(UserError) -> (changes: [KeyChain.Change], keys: [GossipKey]) {
        guard let file = settings.file else { return ([], []) }
        let new = try file.read().keys
        return (settings.changes(from: state.withLock { $0.fileKeys }, to: new), new)
    }

    func markApplied(_ keys: [GossipKey]) { state.withLock { $0.fileKeys = keys } }

    /// The reason why the last reload of the key file failed, or nil if it succeeded.
    var problem: String? {
        get { state.withLock { $0.problem } }
        set { state.withLock { $0.problem = newValue } }
    }
}

extension KeyChain {
    /// The explicit keys in order, excluding those derived from a passphrase.
    var plainKeys: [GossipKey] {
        sources.compactMap { if case .key(let key) = $0 { key } else { nil } }
    }
}

extension GossipService {
    package func gossipKeys() async -> [String]? { try? await node.keys().plainKeys.map(\.base64) }

    package func expect(member: String, _ isExpected: Bool) {
        let (name, now) = (NodeName(member), clock.monotonicMilliseconds())
        expectedMembers.withLock { isExpected ? $0.add(name, now: now) : $0.remove(name) }
    }

    /// Performs one step of a manual key rotation: saves it to the key file and then activates it.
    package func change(_ change: KeyChain.Change) async throws(ClusterError) {
        var chain = try await node.perform { node throws(GossipNodeError) in try await node.keys() }
        do throws(KeyRingError) {
            try chain.apply(change)
        } catch {
            throw ClusterError(.keys(error))
        }
        do throws(UserError) {
            try keyManager.persist(chain)
        } catch {
            throw .refused("\(error.what): \(error.why); \(error.remedy)")
        }
        try await node.perform { node throws(GossipNodeError) in try await node.change(change) }
        logger.notice(
            "gossip keys changed",
            metadata: [
                "keys": "\(chain.plainKeys.map(\.fingerprint))",
                "loss": "\(keyManager.restartWarning(for: chain) ?? "none")",
            ])
    }

    /// Reloads the key file. If the file is unchanged or invalid, the active keys stay as they are.
    func reloadKeys() async {
        while !keyManager.begin() {
            guard (try? await Task.sleep(for: .milliseconds(20))) != nil else { return }
        }
        defer { keyManager.end() }
        do {
            let (changes, keys) = try keyManager.update()
            keyManager.problem = nil
            guard !changes.isEmpty else { return }
            for change in changes { try await node.change(change) }
            keyManager.markApplied(keys)
            logger.notice("reloaded gossip keys", metadata: ["keys": "\(keys.map(\.fingerprint))"])
            try await advertiseTags()
        } catch let error as UserError {
            let problem = "\(error.what): \(error.why); keeping the current gossip keys"
            keyManager.problem = problem
            logger.error("\(problem)")
        } catch {
            keyManager.problem = "failed to apply the keys in the gossip key file: \(error)"
            logger.error("failed to apply the keys in the gossip key file", metadata: ["reason": "\(error)"])
        }
    }
}
