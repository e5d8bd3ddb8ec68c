import CYAML

// The only file that calls libyaml.
//
// SAFETY, for all of it:
// - `parser` and `input` are allocated in `init` and freed in `deinit`; libyaml keeps the addresses of both in the
//   parser, which hence never moves.
// - `input` holds all `count` octets for as long as the parser reads them; nobody writes to it.
// - An event is deleted before `next` returns; what it points to is copied until then. libyaml sets those members of
//   its union that belong to its type.
// - The texts of errors are constants of libyaml that end with a zero.

/// What libyaml finds in a file, one after the other.
@safe final class YAMLEvents {
    enum Kind: Hashable {
        /// What `*name` stands for is to be repeated.
        case alias(String)
        case text(String, isQuoted: Bool)
        case list
        case map
        /// The end of the innermost list or map.
        case close
        /// The end of the file.
        case end
        /// A document begins; its value follows.
        case document
        /// What says nothing of values, like the end of a document.
        case other
    }

    struct Event {
        var kind: Kind
        /// The name that the value gets by `&name`.
        var anchor: String?
        let place: YAMLPlace
    }

    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private let input: UnsafeMutableBufferPointer<UInt8>

    init(_ octets: [UInt8]) throws(YAMLError) {
        unsafe parser = .allocate(capacity: 1)
        unsafe parser.initialize(to: yaml_parser_t())
        unsafe input = .allocate(capacity: octets.count)
        _ = unsafe input.initialize(from: octets)
        guard unsafe yaml_parser_initialize(parser) == 1 else { throw Self.outOfMemory }
        unsafe yaml_parser_set_input_string(parser, input.baseAddress, input.count)
    }

    deinit {
        // Also sound for a parser that was not initialized: then all of it is zero.
        unsafe yaml_parser_delete(parser)
        unsafe parser.deallocate()
        unsafe input.deallocate()
    }

    /// The next event; `end` again and again at the end.
    func next() throws(YAMLError) -> Event {
        var event = unsafe yaml_event_t()
        guard unsafe yaml_parser_parse(parser, &event) == 1 else { throw error }
        defer { unsafe yaml_event_delete(&event) }
        return unsafe Self.copy(event)
    }

    private static func copy(_ event: yaml_event_t) -> Event {
        var copy = Event(kind: .other, anchor: nil, place: unsafe place(event.start_mark))
        switch unsafe event.type {
        case YAML_ALIAS_EVENT:
            copy.kind = .alias(unsafe text(event.data.alias.anchor) ?? "")
        case YAML_SCALAR_EVENT:
            let scalar = unsafe event.data.scalar
            let octets = unsafe UnsafeBufferPointer(start: scalar.value, count: scalar.length)
            let isQuoted = unsafe scalar.style != YAML_PLAIN_SCALAR_STYLE
            copy.kind = .text(unsafe String(decoding: octets, as: UTF8.self), isQuoted: isQuoted)
            copy.anchor = unsafe text(scalar.anchor)
        case YAML_SEQUENCE_START_EVENT:
            copy.kind = .list
            copy.anchor = unsafe text(event.data.sequence_start.anchor)
        case YAML_MAPPING_START_EVENT:
            copy.kind = .map
            copy.anchor = unsafe text(event.data.mapping_start.anchor)
        case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: copy.kind = .close
        // libyaml gives an event of no type to who asks on after the end.
        case YAML_STREAM_END_EVENT, YAML_NO_EVENT: copy.kind = .end
        case YAML_DOCUMENT_START_EVENT: copy.kind = .document
        default: break
        }
        return copy
    }

    // MARK: Errors

    private static let outOfMemory = YAMLError(
        place: YAMLPlace(line: 1, column: 1), reason: "cannot be parsed: out of memory")

    private var error: YAMLError {
        let parser = unsafe self.parser.pointee
        guard unsafe parser.error != YAML_MEMORY_ERROR else { return Self.outOfMemory }
        let problem = unsafe parser.problem.map { unsafe String(cString: $0) } ?? "unknown parser error"
        // Octets that are no text have an offset alone.
        let place =
            unsafe parser.error == YAML_READER_ERROR
            ? self.place(at: parser.problem_offset) : Self.place(parser.problem_mark)
        return YAMLError(place: place, reason: "is not valid YAML: " + problem)
    }

    /// The place of an octet of the file.
    private func place(at offset: Int) -> YAMLPlace {
        let lines = unsafe Array(input.prefix(offset)).split(
            separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        // Columns count characters; in UTF-8 all octets of one but its first begin with the bits 10.
        let column = (lines.last ?? []).count { $0 & 0xC0 != 0x80 }
        return YAMLPlace(line: max(1, lines.count), column: column + 1)
    }

    private static func place(_ mark: yaml_mark_t) -> YAMLPlace {
        YAMLPlace(line: Int(clamping: mark.line) + 1, column: Int(clamping: mark.column) + 1)
    }

    private static func text(_ start: UnsafeMutablePointer<yaml_char_t>?) -> String? {
        unsafe start.map { unsafe String(cString: $0) }
    }
}
