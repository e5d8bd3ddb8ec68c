import RegistryStore

/// The bases of amendments (`RemoteOperation.base`) travel in an extension, which earlier releases skip. For each
/// amendment, it has the number of operations since the previous one, and the base's origin and sequence number.
extension Frame {
    static let basesExtension: UInt64 = 2

    /// `extensions`, and the one with the bases if there are any.
    var encodedExtensions: [FrameExtension] {
        guard let operations else { return extensions }
        var writer = ByteWriter()
        var next = 0
        for index in operations.indices {
            guard let base = operations[index].base else { continue }
            writer.varint(index - next)
            writer.fixed64(base.origin)
            writer.varint(base.sequence)
            next = index + 1
        }
        guard next > 0 else { return extensions }
        let bases = FrameExtension(type: Self.basesExtension, bytes: writer.bytes)
        return (extensions + [bases]).sorted { $0.type < $1.type }
    }

    /// Moves the bases from their extension to the operations. Returns false if the extension is malformed.
    mutating func decodeBases() -> Bool {
        guard let position = extensions.firstIndex(where: { $0.type == Self.basesExtension }), var operations else {
            return true
        }
        var reader = ByteReader(extensions.remove(at: position).bytes)
        var next = 0
        repeat {
            // The caller reports an error, with the offset in the frame.
            guard let gap = try? reader.varint(), gap < operations.count - next, let origin = try? reader.fixed64(),
                let sequence = try? reader.varint(), operations[next + Int(gap)].value != nil
            else { return false }
            operations[next + Int(gap)].base = Dot(origin: origin, sequence: sequence)
            next += Int(gap) + 1
        } while !reader.isAtEnd
        if case .page(let session, var page) = body {
            page.operations = operations
            body = .page(session: session, page)
        } else {
            body = .delta(operations)
        }
        return true
    }

    private var operations: [RemoteOperation]? {
        switch body {
        case .delta(let operations): operations
        case .page(_, let page): page.operations
        default: nil
        }
    }
}
