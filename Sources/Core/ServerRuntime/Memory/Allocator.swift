import CDatagram

/// Configures glibc's malloc.
package enum Allocator {
    /// Blocks of this size or larger have their own mapping, and are returned to the system when they are freed.
    private static let mappedBytes: Int32 = 256 << 10
    private static let bytesPerArena = 512 << 20
    /// From this limit, what the arenas retain is small next to the plan's reserve, so glibc's defaults apply.
    private static let ampleBytes = 4 << 30

    /// Makes the resident size follow the memory in use, at the cost of more lock contention in malloc.
    ///
    /// By default each thread allocates from its own arena and cannot reuse what is free in others. Tombstones and
    /// history are replaced by whichever threads are running, so every arena grows to its own peak. malloc also raises
    /// its threshold for separate mappings up to 32 MiB, after which each arena retains its largest temporary buffer.
    ///
    /// Call this before the process starts a second thread, because an arena is never removed.
    ///
    /// - Parameters:
    ///   - limit: The memory limit in bytes. A larger one gets more arenas.
    ///   - environment: If it sets one of glibc's variables for these two options, that option is not changed.
    package static func preferSmallFootprint(limit: Int, environment: [String: String]) {
        guard limit < ampleBytes else { return }
        let arenas = Int32(clamping: max(1, limit / bytesPerArena))
        func isSet(_ variable: String, tunable: String) -> Bool {
            environment[variable] != nil || environment["GLIBC_TUNABLES"]?.contains("glibc.malloc.\(tunable)=") == true
        }
        if !isSet("MALLOC_ARENA_MAX", tunable: "arena_max") { _ = mallopt(M_ARENA_MAX, arenas) }
        if !isSet("MALLOC_MMAP_THRESHOLD_", tunable: "mmap_threshold") {
            _ = mallopt(M_MMAP_THRESHOLD, mappedBytes)
            _ = mallopt(M_TRIM_THRESHOLD, 2 * mappedBytes)
        }
    }
}
