import Basics
import Catalog
import Discovery
import RegistryStore

/// Describes likely mistakes that do not stop catalog files from loading. A catalog file is a file in the
/// `--catalog-files` directory that lists instances to register.
struct SourceFileWarnings: Sendable {
    /// The namespaces that clients can reach; nil if authentication lets them reach any.
    let reachableNamespaces: Set<Namespace>?

    /// Warns about a file whose name puts its instances in a namespace that no client can query.
    func unreachableNamespace(of file: FileState) -> String? {
        guard let reachableNamespaces, !reachableNamespaces.contains(file.namespace) else { return nil }
        let suffix = file.path.split(separator: ".").last ?? ""
        let namespace = PlainText.quoted(file.namespace.tenant)
        return "\(file.path): the file name puts its instances in namespace \(namespace), which clients cannot reach "
            + "without --auth or --namespace-domain; rename the file to default.\(suffix)"
    }

    /// Warns about a catalog file to which an editor has appended `.txt`.
    static func misnamed(_ name: String, path: String) -> String? {
        let intended = String(name.dropLast(".txt".count))
        guard name.lowercased().hasSuffix(".txt"), SourceFile.kind(ofName: intended) != nil else { return nil }
        return "\(path): skipped because of the .txt extension; rename the file to \(intended)"
    }

    static func ignoredFields(of file: FileState) -> [String] {
        guard file.parseError == nil else { return [] }
        return (file.content?.warnings ?? []).map { problem, count in
            "\(problem.location(in: file.path)): \(problem.warning)" + (count > 1 ? " (\(count) occurrences)" : "")
        }
    }
}
