import ArgumentParser
import Basics
import CommandSupport
import Files
import JSON
import ServerRuntime
import Settings

/// `regdns kv`: reads and writes the keys that Consul clients see.
struct KVCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kv", abstract: "Read and write the Consul key-value store.",
        discussion: CommandHelp.discussion(examples: "regdns kv put app/db/host 10.0.0.9", "regdns kv get app/db/host"),
        subcommands: [Get.self, Put.self, Delete.self, List.self])

    private static let keyHelp = ArgumentHelp("A Consul key, such as app/db/host.", valueName: "KEY")

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "get", abstract: "Print the value of a key.", usage: "regdns kv get [<options>] <KEY>",
            discussion: CommandHelp.discussion(
                """
                Writes the exact bytes to a pipe or a file, and escapes control characters on a terminal. Exits with \
                status 1 if the key does not exist.
                """,
                examples: "regdns kv get app/db/host", "regdns kv get app/logo > logo.png"))

        @Argument(help: keyHelp) var key: String

        @OptionGroup(title: "Server") var client: ClientOptions

        func run() async throws {
            let key = try validated(key: key)
            guard let value = try await client.keysAPI().value(ofKey: key) else { throw notFound(key) }
            let text = String(decoding: value, as: UTF8.self)
            if client.output == .json {
                let field: (String, JSONValue) =
                    text.utf8.elementsEqual(value)
                    ? ("value", .string(text)) : ("value_base64", .string(Base64Text.encode(value)))
                StandardStreams.print(JSONValue.object([("key", .string(key)), field]).line)
            } else if OutputFormat.automatic == .table {
                var lines = text.split(separator: "\n", omittingEmptySubsequences: false)
                if lines.last == "" { lines.removeLast() }
                StandardStreams.print(lines.map { PlainText.oneLine(String($0)) }.joined(separator: "\n"))
            } else {
                do throws(StreamFile.Failure) {
                    try StreamFile.standardOutput.write(value)
                } catch {
                    throw UserError(
                        .refused, what: "standard output", why: "cannot be written: \(error.why)",
                        remedy: "check the pipe or file that it goes to")
                }
            }
        }
    }

    struct Put: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "put", abstract: "Set the value of a key.", usage: "regdns kv put [<options>] <KEY> <VALUE>",
            discussion: CommandHelp.discussion(
                "Write -- before a value that starts with a dash.",
                examples: "regdns kv put app/db/host 10.0.0.9", "regdns kv put app/logo - < logo.png"))

        /// The largest value that the Consul API accepts.
        private static let maxBytes = 512 << 10

        @Argument(help: keyHelp) var key: String

        @Argument(help: ArgumentHelp("The value, or '-' to read it from standard input.", valueName: "VALUE"))
        var value: String

        @OptionGroup(title: "Server") var client: ClientOptions

        func run() async throws {
            let (key, api) = (try validated(key: key), try client.keysAPI())
            try await api.put(key: key, value: value == "-" ? Self.readStandardInput() : Array(value.utf8))
            client.format.print(["stored \(key)"], json: ["key": .string(key)])
        }

        private static func readStandardInput() async throws(UserError) -> [UInt8] {
            var bytes: [UInt8] = []
            do throws(StreamFile.Failure) {
                while bytes.count <= maxBytes {
                    let chunk = try await StreamFile.standardInput.read()
                    if chunk.isEmpty { return bytes }
                    bytes += chunk
                }
            } catch {
                throw UserError(
                    what: "standard input", why: "cannot be read: \(error.why)", remedy: "redirect a file to it")
            }
            throw UserError(
                what: "standard input", why: "is too large (the limit is \(maxBytes) bytes)",
                remedy: "split the value over several keys")
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a key, or all keys with a prefix.",
            usage: "regdns kv delete [<options>] <KEY>",
            discussion: CommandHelp.discussion(
                "Exits with status 1 if no key matches.",
                examples: "regdns kv delete app/db/host", "regdns kv delete app/ --recurse"))

        @Argument(help: keyHelp) var key: String

        @Flag(help: "Delete every key that starts with KEY.") var recurse = false

        @OptionGroup(title: "Server") var client: ClientOptions

        func run() async throws {
            let (key, api) = (try validated(key: key), try client.keysAPI())
            // The response to a deletion does not report whether anything was deleted.
            let deleted: [String] =
                recurse ? try await api.keys(withPrefix: key) : try await api.value(ofKey: key).map { _ in [key] } ?? []
            if !deleted.isEmpty { try await api.delete(key: key, isPrefix: recurse) }
            client.format.print(deleted.map { "deleted \($0)" }, json: ["deleted": .texts(deleted)])
            if deleted.isEmpty { throw notFound(key) }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "List keys.", usage: "regdns kv list [<options>] [<PREFIX>]",
            discussion: CommandHelp.discussion(examples: "regdns kv list", "regdns kv list app/"))

        @Argument(help: ArgumentHelp("List only the keys that start with this text.", valueName: "PREFIX"))
        var prefix: String?

        @OptionGroup(title: "Server") var client: ClientOptions

        func run() async throws {
            let keys = try await client.keysAPI().keys(withPrefix: withoutLeadingSlash(prefix ?? ""))
            client.format.print(keys, json: .texts(keys))
        }
    }

    /// Removes a leading slash, as `consul kv` does.
    private static func withoutLeadingSlash(_ key: String) -> String { String(key.trimmingPrefix("/")) }

    /// Rejects an empty key, so that an unset shell variable cannot make `--recurse` delete everything.
    private static func validated(key: String) throws(UserError) -> String {
        let key = withoutLeadingSlash(key)
        guard !key.isEmpty else {
            throw UserError(what: "KEY", why: "is empty", remedy: "use a key such as app/db/host")
        }
        return key
    }

    private static func notFound(_ key: String) -> UserError {
        UserError(.refused, what: key, why: "does not exist", remedy: "run 'regdns kv list' to see the keys")
    }
}

extension ClientOptions {
    /// Also selects the namespace that is sent as a token. Like Consul, a server without `--auth` ignores tokens, and
    /// would use the keys of its only namespace.
    fileprivate func keysAPI() throws(UserError) -> APIClient { try api().selecting(namespace: namespace) }
}
