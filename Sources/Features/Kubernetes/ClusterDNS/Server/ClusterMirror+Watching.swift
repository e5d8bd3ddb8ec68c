import JSON
import RegistryStore

/// Feeds the mirror from the API server.
extension ClusterMirror {
    /// How long to wait before trying again to list namespaces after access was denied.
    private static let deniedRetryDelay = Duration.seconds(60)

    /// Lists and watches all resources until the task is cancelled.
    func watch(_ access: KubernetesAccess, clock: RegistryClock) async {
        await withDiscardingTaskGroup { group in
            for resource in resources {
                group.addTask { await self.watch(resource, access, clock: clock) }
            }
        }
    }

    private func watch(_ resource: KubernetesResource, _ access: KubernetesAccess, clock: RegistryClock) async {
        func recordFailure(_ error: KubernetesWatchError) { self.recordFailure(error.reason, of: resource) }
        switch resource {
        case .namespaces:
            while !Task.isCancelled {
                await watchNamespacesUntilDenied(access, clock: clock)
                try? await Task.sleep(for: Self.deniedRetryDelay)
            }
        case .services(in: resource.namespace):
            await KubernetesWatcher(resource, access: access, clock: clock) { (reader) throws(JSONError) in
                try ClusterService(&reader)
            }.run(take: { apply($0, of: resource) }, onFailure: recordFailure)
        default:
            await KubernetesWatcher(resource, access: access, clock: clock) { (reader) throws(JSONError) in
                try EndpointSlice(&reader)
            }.run(take: { apply($0, of: resource) }, onFailure: recordFailure)
        }
    }

    private func watchNamespacesUntilDenied(_ access: KubernetesAccess, clock: RegistryClock) async {
        let watcher = KubernetesWatcher(.namespaces, access: access, clock: clock) { (reader) throws(JSONError) in
            try ObjectMetadata(ofObject: &reader) { (_, reader) throws(JSONError) in try reader.skipValue() }.name.name
        }
        let (denial, continuation) = AsyncStream<Never>.makeStream()
        await withDiscardingTaskGroup { group in
            group.addTask {
                await watcher.run {
                    self.apply(namespaces: $0)
                } onFailure: { error in
                    guard error.status == 403 || error.status == 404 else {
                        return self.recordFailure(error.reason, of: .namespaces)
                    }
                    self.continueWithoutNamespaces(error.reason)
                    continuation.finish()
                }
            }
            for await _ in denial {}
            group.cancelAll()
        }
    }
}
