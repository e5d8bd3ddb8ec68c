import RegistryStore

/// The notes of v2 writes in flight to an external cluster, used to recognize their events in the cluster's watch
/// stream.
struct PendingV2Writes: Sendable {
    private var notes: [UInt64: V2WriteContext] = [:]
    /// The token of the latest note for each key.
    private var byKey: [[UInt8]: UInt64] = [:]
    private var last: UInt64 = 0

    var isEmpty: Bool { notes.isEmpty }

    mutating func add(_ note: V2WriteContext) -> UInt64 {
        last += 1
        notes[last] = note
        byKey[note.key] = last
        return last
    }

    mutating func remove(_ token: UInt64) {
        guard let note = notes.removeValue(forKey: token), byKey[note.key] == token else { return }
        byKey[note.key] = nil
    }

    /// Returns the note of the write that caused `change`.
    func note(of change: Change) -> V2WriteContext? {
        guard !notes.isEmpty, let note = byKey[change.key].flatMap({ notes[$0] }), note.directory == nil,
            note.action.removes == (change.current == nil)
        else { return nil }
        return note
    }

    /// Returns the note of the directory write that `operation` describes.
    func note(of operation: DirectoryOperation) -> V2WriteContext? {
        notes.values.first { DirectoryOperation($0) == operation }
    }
}

extension KeyspaceEvent.Action {
    fileprivate var removes: Bool {
        switch self {
        case .delete, .compareAndDelete, .expire: true
        case .get, .set, .create, .update, .compareAndSwap: false
        }
    }
}
