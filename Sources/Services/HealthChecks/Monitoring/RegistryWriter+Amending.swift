import RegistryStore

extension RegistryWriter {
    /// Applies a batch, and returns its error instead of throwing it.
    func failure(applying intents: [Intent]) async -> RegistryError? {
        do {
            try await apply(intents)
            return nil
        } catch {
            return error
        }
    }

    /// Applies each intent as its own write, a few at a time, and returns their errors in order. After the store turns
    /// out to be unavailable, the remaining intents fail without being sent.
    func applySeparately(_ intents: [Intent], concurrency: Int = 16) async -> [RegistryError?] {
        var errors = [RegistryError?](repeating: nil, count: intents.count)
        var outage: RegistryError?
        for start in stride(from: 0, to: intents.count, by: concurrency) {
            let indices = intents.indices[start...].prefix(concurrency)
            if let outage {
                for index in indices { errors[index] = outage }
                continue
            }
            await withTaskGroup(of: (Int, RegistryError?).self) { group in
                for index in indices { group.addTask { (index, await failure(applying: [intents[index]])) } }
                for await (index, error) in group {
                    errors[index] = error
                    if case .unavailable? = error { outage = error }
                }
            }
        }
        return errors
    }
}
