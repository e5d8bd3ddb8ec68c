import CYAML

// The only file that calls libyaml.
//
// SAFETY, for the whole file:
// - `parser` and `input` are allocated in `init` and freed in `deinit`. libyaml stores both addresses in the
//   parser, so neither ever moves.
// - `input` holds the whole file for as long as the parser reads it, and is never written again.
// - An event's data is copied before `next` deletes it. libyaml sets the union members that match its type.
// - Error messages are NUL-terminated constants of libyaml.

/// The stream of libyaml parser events for a file.
@safe final class YAMLEvents {
    enum Kind: Hashable {
        /// An alias, `*name`.
        case alias(String)
        case text(String, isQuoted: Bool)
        case list
        case map
        /// The end of the innermost list or map.
        case close
        /// The end of the file.
        case end
        /// The start of a document. Its value follows.
        case document
        /// An event that does not affect values, such as the end of a document.
        case other
    }

    struct Event {
        var kind: Kind
        /// The value's anchor, `&name`.
        var anchor: String?
        let location: YAMLLocation
    }

    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private let input: UnsafeMutableBufferPointer<UInt8>

    init(_ bytes: [UInt8]) throws(YAMLError) {
        unsafe parser = .allocate(capacity: 1)
        unsafe parser.initialize(to: yaml_parser_t())
        unsafe input = .allocate(capacity: bytes.count)
        _ = unsafe input.initialize(from: bytes)
        guard unsafe yaml_parser_initialize(parser) == 1 else { throw Self.outOfMemory }
        unsafe yaml_parser_set_input_string(parser, input.baseAddress, input.count)
    }

    deinit {
        // This is also safe if initialization failed, because the parser is then all zeros.
        unsafe yaml_parser_delete(parser)
        unsafe parser.deallocate()
        unsafe input.deallocate()
    }

    /// Returns the next event. After the end of the file, it keeps returning `end`.
    func next() throws(YAMLError) -> Event {
        var event = unsafe yaml_event_t()
        guard unsafe yaml_parser_parse(parser, &event) == 1 else { throw error }
        defer { unsafe yaml_event_delete(&event) }
        return unsafe Self.copy(event)
    }

    private static func copy(_ event: yaml_event_t) -> Event {
        var copy = Event(kind: .other, anchor: nil, location: unsafe location(event.start_mark))
        switch unsafe event.type {
        case YAML_ALIAS_EVENT:
            copy.kind = .alias(unsafe text(event.data.alias.anchor) ?? "")
        case YAML_SCALAR_EVENT:
            let scalar = unsafe event.data.scalar
            let bytes = unsafe UnsafeBufferPointer(start: scalar.value, count: scalar.length)
            let isQuoted = unsafe scalar.style != YAML_PLAIN_SCALAR_STYLE
            copy.kind = .text(unsafe String(decoding: bytes, as: UTF8.self), isQuoted: isQuoted)
            copy.anchor = unsafe text(scalar.anchor)
        case YAML_SEQUENCE_START_EVENT:
            copy.kind = .list
            copy.anchor = unsafe text(event.data.sequence_start.anchor)
        case YAML_MAPPING_START_EVENT:
            copy.kind = .map
            copy.anchor = unsafe text(event.data.mapping_start.anchor)
        case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: copy.kind = .close
        // After the end of the stream, libyaml returns `YAML_NO_EVENT`.
        case YAML_STREAM_END_EVENT, YAML_NO_EVENT: copy.kind = .end
        case YAML_DOCUMENT_START_EVENT: copy.kind = .document
        default: break
        }
        return copy
    }

    // MARK: Errors

    private static let outOfMemory = YAMLError(
        location: YAMLLocation(line: 1, column: 1), reason: "cannot be parsed: out of memory")

    private var error: YAMLError {
        let parser = unsafe self.parser.pointee
        guard unsafe parser.error != YAML_MEMORY_ERROR else { return Self.outOfMemory }
        let problem = unsafe parser.problem.map { unsafe String(cString: $0) } ?? "unknown parser error"
        // Encoding errors have only a byte offset.
        let location =
            unsafe parser.error == YAML_READER_ERROR
            ? self.location(at: parser.problem_offset) : Self.location(parser.problem_mark)
        return YAMLError(location: location, reason: "is not valid YAML: " + problem)
    }

    /// Returns the line and column of a byte offset.
    private func location(at offset: Int) -> YAMLLocation {
        let lines = unsafe Array(input.prefix(offset)).split(
            separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        // Columns count characters, so skip UTF-8 continuation bytes, which start with the bits 10.
        let column = (lines.last ?? []).count { $0 & 0xC0 != 0x80 }
        return YAMLLocation(line: max(1, lines.count), column: column + 1)
    }

    private static func location(_ mark: yaml_mark_t) -> YAMLLocation {
        YAMLLocation(line: Int(clamping: mark.line) + 1, column: Int(clamping: mark.column) + 1)
    }

    private static func text(_ start: UnsafeMutablePointer<yaml_char_t>?) -> String? {
        unsafe start.map { unsafe String(cString: $0) }
    }
}
