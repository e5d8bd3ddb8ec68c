/// Marks the writes with which an operator restores a backup.
///
/// What a tenant's share and the reserve admit depends on the order of the writes, which a backup does not preserve. So
/// these writes are exempt from the shares, and may use the reserve of `MemoryCeilings`.
package enum OperatorRestore {
    /// Read by `Registry.apply` and `Registry.plan`, so that it passes through every `RegistryWriter`.
    @TaskLocal package static var isActive: Bool = false
}
