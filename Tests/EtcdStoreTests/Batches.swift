import RegistryStore
import Synchronization

/// Records the size of each batch that observers see.
final class Batches: RegistryObserver {
    private let state = Mutex<[Int]>([])

    var sizes: [Int] { state.withLock { $0 } }

    func registryDidChange(_ batch: ChangeBatch) { state.withLock { $0.append(batch.changes.count) } }
}
