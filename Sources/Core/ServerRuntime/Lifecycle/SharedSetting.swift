package import Cryptography
package import Settings

/// The effective value of a setting that all nodes of a cluster must share. A `ServerPart` declares it, and the nodes
/// compare it.
///
/// A setting is compared only between nodes that both declare it. Releases compare with each other too, so the
/// canonical form of a value must never change.
package struct SharedSetting: Equatable, Sendable {
    package enum Value: Equatable, Sendable {
        /// Texts in canonical form. Their order does not matter.
        case texts(Set<String>)
        /// Secrets or keys, of which only a short and costly fingerprint leaves the node.
        case keys(Set<SecretBytes>)
    }

    /// How the value differs between nodes while an operator replaces it correctly.
    package enum Rotation: Equatable, Sendable {
        case none
        /// Each node gains the new keys before any node loses the old ones. The settings of one group are alternatives,
        /// so their keys form one set.
        case overlapping(group: String)
        /// A reload replaces the value on one node after another.
        case nodeByNode
    }

    /// The name of the flag, without dashes.
    package let name: String
    package let value: Value
    package let rotation: Rotation

    package init(_ setting: SettingSpec, _ value: Value, rotation: Rotation = .none) {
        name = setting.name
        self.value = value
        self.rotation = rotation
    }
}
