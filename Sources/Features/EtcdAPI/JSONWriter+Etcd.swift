import JSON

extension JSONWriter {
    /// Encodes an object byte for byte as etcd does.
    ///
    /// - Parameter endsWithNewline: Whether etcd writes this document with Go's `Encoder`, which appends a newline.
    static func etcdObject(endsWithNewline: Bool = false, _ fields: (inout JSONWriter) -> Void) -> [UInt8] {
        var json = JSONWriter(controlEscapes: .numeric)
        json.reserveCapacity(512)
        json.object(fields)
        if endsWithNewline { json.endLine() }
        return json.bytes
    }
}
