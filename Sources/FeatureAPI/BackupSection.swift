package import HTTPServer
package import JSON
package import RegistryStore

/// Saves and loads the data that only one API can interpret: its instances, its keys and its own records.
///
/// `StoredAPI` identifies that data. A build without the section refuses backups, exports, restores and imports that
/// involve it. Files are untrusted, so only a client on this machine (`isLocalClient`) can authorize a loopback check.
package protocol BackupSection: Sendable {
    // MARK: Instances

    /// Returns an instance's `extra` in a form that another server understands.
    func exportedExtra(of entry: Entry) -> [UInt8]?
    func importInstance(_ saved: Registration, lease: LeaseRequest, isLocalClient: Bool, in tenant: Namespace)
        async throws(APIError)
    /// Prepares an instance from a backup, without writing it.
    func restoredInstance(_ saved: Registration, isLocalClient: Bool, in tenant: Namespace) throws(APIError)
        -> RestoredInstance
    /// Returns why an undo must not write an earlier state of an instance, although that has not changed since.
    ///
    /// - Parameter nodes: The names of the records that the undo reverts first.
    func conflict(revertingTo saved: Registration, after nodes: Set<String>, in tenant: Namespace) -> String?
    /// Returns the lease that follows from the checks of a `restoredInstance`.
    func lease(of restored: Registration) -> LeaseRequest
    /// Returns the name of the only node that the API knows at this address, unless it is this node.
    func otherNode(at host: ServiceHost) -> String?

    // MARK: Keys

    /// Returns the namespace that holds the values of a tenant's keys.
    func keyNamespace(of tenant: Namespace) -> Namespace
    /// Returns the key and the value that clients see, which may differ from the stored ones.
    func expanded(key: [UInt8], value: [UInt8]) -> (key: [UInt8], value: [UInt8])
    /// Returns what the API stores about a key besides its value, and whether the key is locked.
    func attributes(ofKey key: [UInt8], in tenant: Namespace, _ snapshot: RegistrySnapshot)
        -> (saved: JSONValue?, isLocked: Bool)
    func importKey(_ key: [UInt8], value: [UInt8], attributes: JSONValue?, lease: LeaseRequest, in tenant: Namespace)
        async throws(APIError)
    /// Returns the writes that accompany the restore or the deletion of a key, or nil if a lock protects it.
    func attributeIntents(
        ofKey key: [UInt8], value: [UInt8], restoring saved: JSONValue?, isDeleting: Bool, in tenant: Namespace
    ) -> [Intent]?

    // MARK: Records

    /// Returns the one field of a record's line, or nil if files omit the record.
    func exportedRecord(_ entry: Entry) -> (field: String, value: JSONValue)?
    func importRecord(field: String, value: JSONValue, isLocalClient: Bool, in tenant: Namespace) async throws(APIError)
    /// Writes a record from a backup, and returns a warning if there is one.
    func restoreRecord(_ value: JSONValue, isDryRun: Bool, isLocalClient: Bool, in tenant: Namespace)
        async throws(APIError) -> String?
    /// Deletes a record that is not in the backup.
    func pruneRecord(named name: String, in tenant: Namespace) async throws(APIError)
}

/// The result of preparing an instance from a file.
package enum RestoredInstance: Sendable {
    /// Write the registration together with `intents`, and pass the warning on to the user.
    case write(Registration, intents: [Intent] = [], warning: String? = nil)
    /// Only a client on the machine of this node may write the instance's checks. Nil if the node is not known.
    case requiresNode(String?)
}
