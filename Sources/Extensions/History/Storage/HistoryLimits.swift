/// Where the history is stored, and how its memory is divided.
package struct HistoryLimits: Sendable {
    /// Nil if the history is in memory.
    let path: String?
    let storedBytes: Int
    let queueBytes: Int
    let cacheBytes: Int
    /// The approximate limit on the JSON of one page, and of the changes of one entry in it.
    let pageBytes: Int
    /// The largest entry that can be undone. It fits in one message between nodes.
    let undoBytes: Int

    /// - Parameters:
    ///   - maxBytes: The value of `--history-size`.
    ///   - memoryBytes: `MemoryPlan.changeHistoryBytes`.
    package init(directory: String?, maxBytes: Int, memoryBytes: Int) {
        path = directory.map { "\($0)/\(HistoryFile.name)" }
        storedBytes = path == nil ? min(maxBytes, max(memoryBytes / 2, 512 << 10)) : maxBytes
        cacheBytes = min(memoryBytes / 4, 2 << 20)
        queueBytes = memoryBytes - (path == nil ? memoryBytes / 2 : cacheBytes)
        pageBytes = min(memoryBytes / 4, 256 << 10)
        undoBytes = min(max(2 * memoryBytes, 1 << 20), 15 << 20)
    }
}
