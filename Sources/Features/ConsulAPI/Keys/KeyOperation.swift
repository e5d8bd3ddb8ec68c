/// One operation of a KV transaction. `PUT` and `DELETE /v1/kv` are transactions of one operation.
struct KeyOperation: Sendable {
    enum Verb: String, Sendable {
        case set, cas, lock, unlock, get, delete
        case getOrEmpty = "get-or-empty"
        case getTree = "get-tree"
        case deleteCAS = "delete-cas"
        case deleteTree = "delete-tree"
        case checkIndex = "check-index"
        case checkSession = "check-session"
        case checkNotExists = "check-not-exists"

        var isWrite: Bool { [.set, .cas, .lock, .unlock, .delete, .deleteCAS, .deleteTree].contains(self) }

        /// Whether it can make a transaction fail, depending on the stored keys.
        var isCondition: Bool { ![.set, .delete, .deleteTree, .getOrEmpty, .getTree].contains(self) }
    }

    /// Why an operation failed. The texts are Consul's, and clients such as Vault match on them.
    enum Failure: Error {
        /// The key is not in the required state. A single write responds `false`.
        case conflict(String)
        /// The operation is invalid. A single write responds with an error.
        case invalid(String)

        var text: String {
            switch self {
            case .conflict(let text), .invalid(let text): text
            }
        }
    }

    /// As the client wrote it.
    var verbText: String
    var key: String
    var value: [UInt8] = []
    var flags: UInt64 = 0
    var index: UInt64 = 0
    var session = ""

    var verb: Verb? { Verb(rawValue: verbText) }
    private var name: [UInt8] { Array(key.utf8) }
    private var quotedKey: String { Self.quoted(key) }

    static func quoted(_ text: String) -> String {
        "\"\(text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\""))\""
    }

    /// The checks that Consul makes for all operations before it runs the first one.
    func validate(in transaction: inout KeyTransaction) throws(Failure) {
        guard !key.isEmpty || verb == .deleteTree else { throw .invalid("Must provide key") }
        if verb == .lock, transaction.isInLockDelay(name) {
            throw .conflict("failed to lock key \(quotedKey) due to lock delay")
        }
    }

    /// Runs the operation and returns its results. Only reads return values.
    func run(in transaction: inout KeyTransaction) throws(Failure) -> [KeyRecord] {
        guard let verb else { throw .invalid("unknown KV verb \(Self.quoted(verbText))") }
        switch verb {
        case .set: return [set(&transaction)]
        case .cas:
            guard transaction.get(name)?.hasIndex(index) ?? (index == 0) else {
                throw .conflict("failed to set key \(quotedKey), index is stale")
            }
            return [set(&transaction)]
        case .lock: return [try lock(&transaction)]
        case .unlock: return [try unlock(&transaction)]
        case .get:
            guard let record = transaction.get(name) else { throw .conflict("key \(quotedKey) doesn't exist") }
            return [record]
        case .getOrEmpty:
            var empty = KeyRecord(name: name)
            (empty.createRevision, empty.modRevision) = (0, 0)
            return [transaction.get(name) ?? empty]
        case .getTree: return transaction.list(prefix: name)
        case .delete: transaction.delete(name)
        case .deleteTree: transaction.delete(prefix: name)
        case .deleteCAS:
            guard transaction.get(name)?.hasIndex(index) ?? true else {
                throw .conflict("failed to delete key \(quotedKey), index is stale")
            }
            transaction.delete(name)
        case .checkIndex: return [try checkIndex(&transaction)]
        case .checkSession: return [try checkSession(&transaction)]
        case .checkNotExists: guard transaction.get(name) == nil else { throw .conflict("key \(quotedKey) exists") }
        }
        return []
    }

    private func write(_ attributes: KeyAttributes, _ transaction: inout KeyTransaction) -> KeyRecord {
        var attributes = attributes
        attributes.flags = flags
        return transaction.set(name, value: value, attributes: attributes).withoutValue
    }

    private func set(_ transaction: inout KeyTransaction) -> KeyRecord {
        var attributes = transaction.attributes(of: name)
        attributes.resetLockIndex()
        return write(attributes, &transaction)
    }

    private func lock(_ transaction: inout KeyTransaction) throws(Failure) -> KeyRecord {
        guard !session.isEmpty else { throw .invalid("missing session") }
        guard let holder = transaction.session(session) else {
            throw .invalid(Session.problem(withID: session) ?? "invalid session \(Self.quoted(session))")
        }
        var attributes = transaction.attributes(of: name)
        if attributes.session != holder.id {
            guard attributes.session == nil else {
                throw .conflict("failed to lock key \(quotedKey), lock is already held")
            }
            attributes.setHolder(holder)
            // Wrapping add, because an etcd client may have stored any number.
            attributes.lockIndex &+= 1
        }
        return write(attributes, &transaction)
    }

    /// Whether the operation's session holds the lock. A session that has ended does not, even before its locks are
    /// released.
    private func isHolder(of record: KeyRecord, _ transaction: inout KeyTransaction) -> Bool {
        record.attributes.session != nil && record.attributes.session == transaction.session(session)?.id
    }

    private func unlock(_ transaction: inout KeyTransaction) throws(Failure) -> KeyRecord {
        guard !session.isEmpty else { throw .invalid("missing session") }
        guard let record = transaction.get(name), isHolder(of: record, &transaction) else {
            throw .conflict("failed to unlock key \(quotedKey), lock isn't held, or is held by another session")
        }
        var attributes = record.attributes
        attributes.setHolder(nil)
        return write(attributes, &transaction)
    }

    private func checkIndex(_ transaction: inout KeyTransaction) throws(Failure) -> KeyRecord {
        guard let record = transaction.get(name) else {
            throw .conflict("failed to check index, key \(quotedKey) doesn't exist")
        }
        guard record.hasIndex(index) else {
            let current = ConsulIndex.of(record.modRevision ?? transaction.nextRevision)
            throw .conflict("failed index check for key \(quotedKey), current modify index \(current) != \(index)")
        }
        return record.withoutValue
    }

    private func checkSession(_ transaction: inout KeyTransaction) throws(Failure) -> KeyRecord {
        guard let record = transaction.get(name) else {
            throw .conflict("failed to check session, key \(quotedKey) doesn't exist")
        }
        let holder = record.attributes.session
        guard session.isEmpty ? holder == nil : isHolder(of: record, &transaction) else {
            let current = Self.quoted(holder == session ? "" : holder ?? "")
            throw .conflict(
                "failed session check for key \(quotedKey), current session \(current) != \(Self.quoted(session))")
        }
        return record.withoutValue
    }
}
