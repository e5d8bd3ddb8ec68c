// Earlier names of the public API, which remain for source compatibility.

extension ErrorResponse {
    /// The earlier name of ``maxLength``.
    @available(*, deprecated, renamed: "maxLength")
    public static var lengthMax: Int { maxLength }
}

extension MasterFileLexer {
    /// The earlier name of ``SyntaxError``.
    @available(*, deprecated, renamed: "SyntaxError")
    public typealias Failure = SyntaxError

    /// The earlier name of ``maxItems``.
    @available(*, deprecated, renamed: "maxItems")
    public static var itemsMax: Int { maxItems }
}

extension MessageReader {
    /// The earlier name of ``LocatedRecord``.
    @available(*, deprecated, renamed: "LocatedRecord")
    public typealias Found = LocatedRecord
}

extension RecordText {
    /// The earlier name of ``maxLength``.
    @available(*, deprecated, renamed: "maxLength")
    public static var lengthMax: Int { maxLength }
}

extension ResponseWriter {
    /// The earlier name of ``remainingCapacity``.
    @available(*, deprecated, renamed: "remainingCapacity")
    public var room: Int { remainingCapacity }
}
