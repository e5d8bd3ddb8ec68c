import Basics
import Files
import Glibc
import HTTPServer
import Settings

/// Where `regdns define` reads the definition from.
enum DefinitionSource: Equatable {
    case text(String)
    case standardInput
    case file(String)

    /// The largest request body that a server accepts.
    private static let maxBytes = HTTPLimits().bodyBytes

    /// Selects the source from the command line.
    ///
    /// - Parameters:
    ///   - argument: The positional argument. It is inline JSON if it starts with `{`, which file names rarely do.
    ///   - file: The value of `--file`.
    init(argument: String?, file: String?) throws(UserError) {
        switch (argument, file) {
        case (nil, nil):
            throw UserError(
                what: "define", why: "the definition is missing",
                remedy: "pass a file, '-' for standard input, or an inline JSON object")
        case (_?, _?):
            throw UserError(
                what: "--file", why: "the definition is given twice", remedy: "use either the argument or --file")
        case (nil, let path?): self = path == "-" ? .standardInput : .file(path)
        case (let text?, nil):
            let isObject = text.first { !$0.isWhitespace } == "{"
            self = text == "-" ? .standardInput : isObject ? .text(text) : .file(text)
        }
    }

    func read() throws(UserError) -> [UInt8] {
        switch self {
        case .text(let text): return Array(text.utf8)
        case .standardInput: return try Self.readStandardInput()
        case .file(let path):
            do throws(TextFile.ReadError) {
                return try TextFile.utf8(path, maxBytes: Self.maxBytes)
            } catch {
                throw UserError(
                    what: PlainText.quoted(path), why: error.why,
                    remedy: "pass a file that contains a JSON object, or '-' for standard input")
            }
        }
    }

    private static func readStandardInput() throws(UserError) -> [UInt8] {
        var bytes: [UInt8] = []
        while case let byte = getchar(), byte >= 0 {
            guard bytes.count < maxBytes else {
                throw UserError(
                    what: "standard input", why: "is too large (the limit is \(maxBytes) bytes)",
                    remedy: "shorten the definition")
            }
            bytes.append(UInt8(truncatingIfNeeded: byte))
        }
        do throws(TextFile.ReadError) {
            return try TextDecoder.decode(bytes)
        } catch {
            throw UserError(what: "standard input", why: error.why, remedy: "send the definition as UTF-8 text")
        }
    }
}
