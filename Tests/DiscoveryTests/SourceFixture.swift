import Basics
import DNSWire
import Logging
import RegdnsTestKit
import Synchronization
import Testing

@testable import Discovery
@testable import RegistryStore

/// A registry on a virtual clock, for driving `SourceCore` synchronously.
struct SourceFixture {
    let clock = VirtualClock()
    let registry: Registry
    static let lease: Int64 = 3_600_000

    init(limits: RegistryLimits = .init()) throws {
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        registry = Registry(layout: layout, node: "a", origin: 7, limits: limits, clock: clock.registryClock)
    }

    static func rules(_ node: String) -> SourceRules {
        SourceRules(source: "files", node: node, lease: lease)
    }

    /// Applies the core's changes one at a time until there are none left.
    func settle(_ core: inout SourceCore, drains: StickyIDs.Drains = [:]) throws {
        for _ in 0..<10 {
            let changes = registry.catalogChanges
            let difference = self.difference(core, drains: drains)
            if core.isUpToDate(changes, now: clock.now) { #expect(difference.changes.isEmpty) }
            for change in difference.changes {
                do {
                    try registry.apply(change.intents)
                    core.recordWrite(change)
                } catch .preconditionFailed {
                    continue
                }
            }
            core.settled(difference, of: core, changes, at: clock.now)
            if self.difference(core, drains: drains).changes.isEmpty { return }
        }
        Issue.record("\(core.rules.node) never comes to rest")
    }

    func difference(_ core: SourceCore, drains: StickyIDs.Drains = [:]) -> SourceDifference {
        return core.difference(
            registry.layout, owned: registry.entries(ownedBy: core.rules.witness, of: "files"), drains: drains,
            now: clock.now
        ) { registry.entry(namespace: $0.namespace, id: $0.id) }
    }

    /// The namespace, service, ID, tags and origin of each entry.
    var content: [String] {
        registry.namespaces().flatMap { registry.instances(namespace: $0) }.map { Self.line($0) }.sorted()
    }

    static func line(_ entry: Entry) -> String {
        let instance = entry.instance
        let tags = instance?.tags.joined(separator: "+") ?? ""
        let name = "\(instance?.service ?? "?")/\(instance?.id ?? "?")"
        return "\(entry.namespace) \(name) \(tags) \(instance?.origin ?? "?")"
    }
}

/// Registrations written as `service/id` or `service/id:tag`.
func items(_ texts: [String], namespace: Namespace = .default) -> [SourceItem] {
    texts.map { text in
        let halves = text.split(separator: ":", maxSplits: 1)
        let names = halves[0].split(separator: "/")
        return SourceItem(
            namespace: namespace, service: String(names[0]), id: String(names[1]), endpoint: "10.0.0.1:80",
            tags: halves.dropFirst().map(String.init))
    }
}

func reading(_ texts: String...) -> SourceReading { SourceReading(items: items(texts)) }

extension SourceCore {
    mutating func list(_ texts: [String], at now: Moment) {
        take(.all(["thing": SourceReading(items: items(texts))]), now: now)
    }
}
