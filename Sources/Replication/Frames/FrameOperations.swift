import RegistryStore

// The encoding of operation lists: sorted tables of origins (the IDs of the writing processes) and of names (namespaces
// and lease owners), then the operations, which refer to them by index.

/// The bits of an operation's first byte.
private struct OperationFlags {
    static let kindMask: UInt8 = 3
    static let hasLease: UInt8 = 4
    static let isShared: UInt8 = 8
    static let isSuspended: UInt8 = 16
    static let wasLeased: UInt8 = 32
    static let isRegistration: UInt8 = 64
}

extension ByteWriter {
    mutating func operations(_ operations: [RemoteOperation]) {
        // Borrow the elements, because copying one retains each of its strings.
        let operations = operations.span
        var (origins, names): (Set<UInt64>, Set<[UInt8]>) = ([], [])
        for index in operations.indices {
            let last = index > 0 ? index - 1 : nil
            let origin = operations[index].version.origin
            if last.map({ operations[$0].version.origin != origin }) ?? true { origins.insert(origin) }
            // Compare bytes, because canonically equivalent strings are different names.
            let namespace = operations[index].namespace
            if last.map({ operations[$0].namespace != namespace }) ?? true { names.insert(Array(namespace.text.utf8)) }
            guard let ownerNode = operations[index].lease?.ownerNode else { continue }
            if last.flatMap({ operations[$0].lease.map { sameName($0.ownerNode, ownerNode) } }) != true {
                names.insert(Array(ownerNode.utf8))
            }
        }
        var (namespaces, ownerNodes) = (NameIndex(names), NameIndex(names))
        let originTable = origins.sorted()
        varint(originTable.count)
        for origin in originTable { fixed64(origin) }
        varint(names.count)
        for name in namespaces.table { string(name) }
        let originIndices = Dictionary(uniqueKeysWithValues: originTable.enumerated().map { ($1, $0) })
        varint(operations.count)
        for index in operations.indices {
            let version = operations[index].version
            byte(Self.flags(of: operations[index]))
            varint(originTable.count == 1 ? 0 : originIndices[version.origin] ?? 0)
            varint(version.sequence)
            fixed64(version.hlc)
            varint(namespaces.position(of: operations[index].namespace.text))
            string(operations[index].key)
            if let lease = operations[index].lease {
                fixed64(UInt64(bitPattern: lease.id.rawValue))
                varint(Int(lease.milliseconds))
                varint(ownerNodes.position(of: lease.ownerNode))
            }
            switch operations[index].value {
            case .bytes(let bytes): string(bytes)
            case .registration(let registration): self.registration(registration, as: .frame)
            case nil: break
            }
        }
    }

    private static func flags(of operation: RemoteOperation) -> UInt8 {
        var flags = operation.version.kind.rawValue
        if let lease = operation.lease {
            flags |= OperationFlags.hasLease
            if lease.isShared { flags |= OperationFlags.isShared }
            if lease.isSuspended { flags |= OperationFlags.isSuspended }
        }
        if operation.wasLeased { flags |= OperationFlags.wasLeased }
        if case .registration = operation.value { flags |= OperationFlags.isRegistration }
        return flags
    }
}

extension ByteReader {
    mutating func operations() throws(ByteError) -> [RemoteOperation] {
        var tables = try OperationTables(&self)
        var operations: [RemoteOperation] = []
        for _ in 0..<(try count()) { operations.append(try operation(&tables)) }
        // Unused table entries would make the encoding non-canonical.
        guard tables.isUsed else { throw malformed(.table) }
        return operations
    }

    private mutating func operation(_ tables: inout OperationTables) throws(ByteError) -> RemoteOperation {
        let flags = try byte()
        let kind = OperationKind(rawValue: flags & OperationFlags.kindMask)
        guard let kind, Self.areConsistent(flags, kind) else { throw malformed(.operation) }
        guard let origin = tables.origin(try varint()) else { throw malformed(.table) }
        let version = Version(hlc: 0, kind: kind, origin: origin, sequence: try varint())
        var operation = RemoteOperation(
            namespace: .default, key: [], version: version, value: nil,
            wasLeased: flags & OperationFlags.wasLeased != 0)
        operation.version.hlc = try fixed64()
        guard let namespace = tables.name(try varint()) else { throw malformed(.table) }
        operation.namespace = Namespace(text: namespace)
        operation.key = try string()
        guard version.sequence > 0, !operation.key.isEmpty else { throw malformed(.operation) }
        if flags & OperationFlags.hasLease != 0 {
            let id = try leaseID()
            let milliseconds = try int(.lease)
            guard let ownerNode = tables.name(try varint()) else { throw malformed(.table) }
            operation.lease = RemoteOperation.RemoteLease(
                id: id, milliseconds: milliseconds, isShared: flags & OperationFlags.isShared != 0,
                isSuspended: flags & OperationFlags.isSuspended != 0, ownerNode: ownerNode)
        }
        guard kind == .write else { return operation }
        let isRegistration = flags & OperationFlags.isRegistration != 0
        operation.value = isRegistration ? .registration(try registration(as: .frame)) : .bytes(try string())
        return operation
    }

    /// Returns whether the flags are consistent: only writes have a lease or value, and lease flags require a lease.
    private static func areConsistent(_ flags: UInt8, _ kind: OperationKind) -> Bool {
        // The top bit is unassigned.
        guard flags < 128 else { return false }
        let ofLease = OperationFlags.isShared | OperationFlags.isSuspended
        if flags & OperationFlags.hasLease == 0, flags & ofLease != 0 { return false }
        let ofWrite = OperationFlags.hasLease | OperationFlags.isRegistration
        return kind == .write ? flags & OperationFlags.wasLeased == 0 : flags & ofWrite == 0
    }
}

/// Maps names to their table indices. Caches the last lookup, because consecutive operations usually share names.
private struct NameIndex {
    let table: [[UInt8]]
    private let positions: [[UInt8]: Int]
    private var last: (name: String, position: Int)?

    init(_ names: Set<[UInt8]>) {
        table = names.sorted { $0.lexicographicallyPrecedes($1) }
        positions = Dictionary(uniqueKeysWithValues: table.enumerated().map { ($1, $0) })
    }

    mutating func position(of name: String) -> Int {
        if let last, sameName(last.name, name) { return last.position }
        let position = positions[Array(name.utf8)] ?? 0
        last = (name, position)
        return position
    }
}

/// The origin and name tables of an operation list.
private struct OperationTables {
    private var origins: [UInt64] = []
    private var names: [String] = []
    private var usedOrigins: [Bool]
    private var usedNames: [Bool]

    init(_ reader: inout ByteReader) throws(ByteError) {
        for _ in 0..<(try reader.count()) {
            let origin = try reader.fixed64()
            if let last = origins.last, origin <= last { throw reader.malformed(.table) }
            origins.append(origin)
        }
        for _ in 0..<(try reader.count()) {
            let name = try reader.text()
            if let last = names.last, !last.utf8.lexicographicallyPrecedes(name.utf8) {
                throw reader.malformed(.table)
            }
            names.append(name)
        }
        usedOrigins = [Bool](repeating: false, count: origins.count)
        usedNames = [Bool](repeating: false, count: names.count)
    }

    /// Whether every table entry has been referenced.
    var isUsed: Bool { usedOrigins.allSatisfy { $0 } && usedNames.allSatisfy { $0 } }

    mutating func origin(_ index: UInt64) -> UInt64? {
        guard index < UInt64(origins.count) else { return nil }
        usedOrigins[Int(index)] = true
        return origins[Int(index)]
    }

    mutating func name(_ index: UInt64) -> String? {
        guard index < UInt64(names.count) else { return nil }
        usedNames[Int(index)] = true
        return names[Int(index)]
    }
}
