import RegistryStore

/// The key range and options of a watch. Watches with equal interests share their encoded events.
struct WatchInterest: Hashable {
    let keys: KeyRange
    var skipsPuts = false
    var skipsDeletes = false
    var withPrevious = false
    /// Whether large responses may be split within a revision.
    var fragments = false

    /// Whether a change to a key in the range passes the watch's filters.
    func wants(_ change: Change) -> Bool { change.current == nil ? !skipsDeletes : !skipsPuts }
}

/// One watch of a stream. It is confined to the stream's event loop.
final class Watcher {
    let id: Int64
    let interest: WatchInterest
    let wantsProgress: Bool
    let stream: WatchStream
    /// The revision up to which the watch has received events. Maintained only while the watch is unsynced.
    var position: Int64
    /// The watch's group, or nil while it is unsynced. `offset` is its index in the group's members.
    var group: WatchGroup?
    var offset = 0
    /// Whether no event was sent since the last progress tick.
    var hasNoRecentEvents = true

    init(id: Int64, interest: WatchInterest, wantsProgress: Bool, stream: WatchStream, position: Int64) {
        self.id = id
        self.interest = interest
        self.wantsProgress = wantsProgress
        self.stream = stream
        self.position = position
    }
}

/// The synced watches on one event loop that have the same interest.
final class WatchGroup {
    let interest: WatchInterest
    private(set) var members: [Watcher] = []
    /// The events collected for the members during the hub's current pass.
    var events: [WatchEvent] = []

    init(interest: WatchInterest) { self.interest = interest }

    func insert(_ watcher: Watcher) {
        watcher.group = self
        watcher.offset = members.count
        members.append(watcher)
    }

    func remove(_ watcher: Watcher) {
        let last = members.removeLast()
        if last !== watcher {
            members[watcher.offset] = last
            last.offset = watcher.offset
        }
        watcher.group = nil
    }
}
