import Foundation
import Fuzzing

/// The program behind `make fuzz`. See Tests/Fuzzing/README.md.
@main
enum Fuzzer {
    private static let usage = """
        usage: fuzzer --list                         print the names of the targets
               fuzzer --parsers                      print TARGET PARSER PERCENT PATH... for each parser of each target
               fuzzer --target=NAME --export=FOLDER  write FOLDER/seeds and FOLDER/dictionary
               fuzzer --target=NAME [ARGUMENT...]    run libFuzzer with these options, corpus folders or input files

        """

    // libFuzzer ignores options with two dashes, and passes them on when it starts itself to minimize an input.
    private static let target = fuzzTargets.first { $0.name == option("target") }

    static func main() throws {
        if CommandLine.arguments.contains("--list") {
            for target in fuzzTargets { print(target.name) }
        } else if CommandLine.arguments.contains("--parsers") {
            for target in fuzzTargets {
                for parser in target.parsers {
                    print(target.name, parser.name, parser.minimumCoveragePercent, parser.paths.joined(separator: " "))
                }
            }
        } else if let target, let folder = option("export") {
            try export(target, to: URL(filePath: folder))
        } else if let target {
            exit(runLibFuzzer(defaults: ["-max_len=\(target.maximumLength)"]))
        } else {
            FileHandle.standardError.write(Data(usage.utf8))
            exit(2)
        }
    }

    private static func option(_ name: String) -> String? {
        let prefix = "--\(name)="
        return CommandLine.arguments.first { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
    }

    private static func export(_ target: any FuzzTarget, to folder: URL) throws {
        let seeds = folder.appending(path: "seeds")
        try FileManager.default.createDirectory(at: seeds, withIntermediateDirectories: true)
        for (index, bytes) in try (target.seeds() + target.regressions().map(\.bytes)).enumerated() {
            try Data(bytes).write(to: seeds.appending(path: String(index)))
        }
        let entries = target.dictionary.filter { !$0.isEmpty }.map { word in
            "\"" + word.utf8.map { ($0 < 16 ? "\\x0" : "\\x") + String($0, radix: 16) }.joined() + "\"\n"
        }
        try Data(entries.joined().utf8).write(to: folder.appending(path: "dictionary"))
    }

    private static func run(_ input: [UInt8]) {
        do {
            try target?.run(input)
        } catch {
            // libFuzzer saves the input when the process aborts.
            FileHandle.standardError.write(Data("Finding: \(error)\n".utf8))
            abort()
        }
    }

    /// Runs libFuzzer with the process's arguments, which override `defaults`.
    private static func runLibFuzzer(defaults: [String]) -> Int32 {
        let words = CommandLine.arguments.prefix(1) + defaults + CommandLine.arguments.dropFirst()
        var count = Int32(words.count)
        // SAFETY: The arguments are never freed, and libFuzzer passes `length` readable bytes to the callback.
        var arguments = Arguments.allocate(capacity: words.count + 1)
        for (index, word) in words.enumerated() { unsafe arguments[index] = strdup(word) }
        unsafe arguments[words.count] = nil
        return unsafe runDriver(&count, &arguments) { start, length in
            Fuzzer.run(unsafe Array(UnsafeBufferPointer(start: start, count: length)))
            return 0
        }
    }
}

private typealias Arguments = UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>
private typealias Callback = @convention(c) (UnsafePointer<UInt8>?, Int) -> Int32

@_silgen_name("LLVMFuzzerRunDriver")
private func runDriver(_: UnsafeMutablePointer<Int32>, _: UnsafeMutablePointer<Arguments>, _: Callback)
    -> Int32
