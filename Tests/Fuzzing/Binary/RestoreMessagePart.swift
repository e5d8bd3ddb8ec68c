@testable import BackupAPI

/// A request or a response of the restore API, which must survive encoding.
struct RestoreMessagePart: FuzzPart {
    func seeds() throws -> [[UInt8]] {
        [
            RestoreOperation.encode([
                .put(line: Array("{}".utf8)), .delete(EntryID(.instance, name: [1], instance: [2])),
            ]),
            RestoreOperation.encode([.delete(EntryID(.key, name: [0xff]))]),
            RestoreResult.encode([RestoreResult(.ok), RestoreResult(.failed, reason: "full")]),
        ]
    }

    func run(_ input: [UInt8]) throws {
        if let operations = RestoreOperation.decode(input) {
            try checkEqual(RestoreOperation.decode(RestoreOperation.encode(operations)), operations, "operations")
        }
        if let results = RestoreResult.decode(input, count: 2) {
            try checkEqual(RestoreResult.decode(RestoreResult.encode(results), count: 2), results, "results")
        }
    }
}
