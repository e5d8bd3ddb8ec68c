import Basics
import Discovery
import RegistryStore

/// Describes likely mistakes that do not stop catalog files from loading. A catalog file is a file in the
/// `--catalog-files` directory that lists instances to register.
struct SourceFileWarnings: Sendable {
    /// The namespaces that clients can reach; nil if authentication lets them reach any.
    let reachableNamespaces: Set<Namespace>?

    /// Warns about a file whose name puts its instances in a namespace that no client can query.
    func unreachableNamespace(of file: DirectoryFeed.FileState) -> String? {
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

    static func ignoredFields(of file: DirectoryFeed.FileState) -> [String] {
        guard file.parseError == nil else { return [] }
        return (file.content?.ignoredFields ?? []).map { field in
            let name = PlainText.quoted(field.prefix + field.name)
            let count = field.occurrences > 1 ? " (\(field.occurrences) occurrences)" : ""
            if case .invalid(let problem) = field.reason {
                return "\(file.path):\(field.location): \(problem); the field is ignored\(count)"
            }
            if field.reason == .zero {
                return
                    "\(file.path):\(field.location): \(name) is 0\(count), which selects the default; the lowest is 1"
            }
            guard case .unknown(let valid) = field.reason else {
                return "\(file.path):\(field.location): duplicate field \(name)\(count); only the last value is used"
            }
            let suggestion = EditDistance.suggestionText(field.name.lowercased(), among: valid)
            return "\(file.path):\(field.location): unknown field \(name) is ignored\(count); \(suggestion)"
                + "expected \(valid.joined(separator: ", "))"
        }
    }
}
