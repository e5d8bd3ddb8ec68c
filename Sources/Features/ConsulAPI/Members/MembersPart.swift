import HTTPServer
import Logging
package import Metrics
import RegistryStore
package import ServerRuntime
import ServiceLifecycle
package import Settings

/// Keeps the Consul API's member list up to date, and publishes this node's metadata.
package struct MembersPart: Service, ServerPart {
    private static let interval = Duration.milliseconds(500)

    private let api: ConsulAPI
    private let logger: Logger

    package init(api: ConsulAPI, context: ServerContext) {
        self.api = api
        logger = context.logs.logger("consul")
    }

    package func run() async throws {
        guard api.agent.environment.cluster != nil || api.changes.registry.isMirror else {
            return try await gracefulShutdown()
        }
        await cancelWhenGracefulShutdown {
            // A slow write must not delay the list.
            async let publishing: Void = publish()
            repeat { await api.memberMonitor.update() } while (try? await Task.sleep(for: Self.interval)) != nil
            await publishing
        }
    }

    private func publish() async {
        var publisher = MemberPublisher(changes: api.changes, membership: api.membership)
        var reported: String?
        repeat {
            do throws(APIError) {
                try await publisher.step()
            } catch {
                guard error.detail != reported, !Task.isCancelled else { continue }
                reported = error.detail
                logger.warning(
                    "failed to publish this node in the Consul member list", metadata: ["reason": "\(error.detail)"])
            }
        } while (try? await Task.sleep(for: Self.interval)) != nil
    }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard change.concerns(MemberSettings.nodeMeta.spec) else { return nil }
        let meta = try MemberSettings.nodeMeta(change.values)
        return { api.agent.members.setLocalMeta(meta) }
    }

    package func metrics() -> [MetricFamily] {
        let members = api.agent.members.all
        let samples = [ConsulMember.Status.alive, .failed, .left].map { status in
            MetricSample(members.count { $0.status == status }, labels: [(name: "status", value: status.name)])
        }
        return [MetricFamily("regdns_consul_members", .gauge, help: "Members in the Consul API.", samples: samples)]
    }
}
