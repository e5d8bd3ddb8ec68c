import NIOHTTP1
import RegistryStore
import ServerRuntime

/// Whether a download of the registry may come from a node that lacks data.
enum IncompleteData {
    /// For a backup or an export. The other servers are tried instead.
    case refused
    /// For a restore or an import, which may be what fills the first node of a new cluster.
    case ofNewCluster
    /// For `--allow-incomplete`.
    case allowed

    static let flagHelp = "Save what the server has, even if it may lack some of the cluster's data."
    static let remedy = "use another server, or add --allow-incomplete to save what this one has"

    var requestHeaders: HTTPHeaders {
        let name = "X-Regdns-Allow-Incomplete"
        return switch self {
        case .refused: [:]
        case .ofNewCluster: [name: Completeness.Gap.neverSynced.name]
        case .allowed: [name: "true"]
        }
    }

    /// Whether a response came from a node that may lack data.
    static func isMarked(_ headers: HTTPHeaders) -> Bool { headers.contains(name: "X-Regdns-Incomplete") }

    static func warn() {
        StandardStreams.printError(
            "regdns: the server may lack data or the token is scoped, so the file is marked as incomplete")
    }
}
