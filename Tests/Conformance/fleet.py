"""A realistic fleet for tests and benchmarks: requests modeled on those of Nomad, Spring Cloud and Registrator.

Each function takes the number of an instance. All checks are TTL checks, so no server probes the made-up addresses.
"""

import hashlib
import json
import uuid
from collections.abc import Callable
from urllib.parse import urlencode

Request = tuple[str, str, str]  # The method, the path and the body, which is a form for etcd v2 and otherwise JSON.

INSTANCES_PER_SERVICE = 20
NODES = 200
LEASE_SECONDS = 3600  # Longer than the clients' defaults, so that nothing expires during a run.
STARTED_MILLISECONDS = "1790000000000"


def service(n: int) -> str:
    return f"app-{n // INSTANCES_PER_SERVICE}"


def address(n: int) -> str:
    return f"10.{n >> 16 & 255}.{n >> 8 & 255}.{n & 255}"


def node(n: int) -> str:
    return f"node-{n % NODES}"


def tags(n: int) -> list[str]:
    """Three of the five tags configure Traefik, and are not valid DNS labels."""
    router = f"traefik.http.routers.{service(n)}"
    rule = f"{router}.rule=Host(`{service(n)}.example.test`)"
    return ["traefik.enable=true", rule, f"{router}.tls=true", "prod", "v2"]


def many_tags(_: int) -> list[str]:
    return [f"k{k}=v" for k in range(60)]


def nomad_id(n: int, deployment: int = 0) -> str:
    allocation = uuid.UUID(bytes=hashlib.sha256(str(deployment << 32 | n).encode()).digest()[:16])
    return f"_nomad-task-{allocation}-server-{service(n)}-http"


def nomad_registration(n: int, tags_of: Callable[[int], list[str]] = tags) -> Request:
    body = {"ID": nomad_id(n), "Name": service(n), "Address": address(n), "Port": 8080, "Tags": tags_of(n)}
    return "PUT", "/v1/agent/service/register", json.dumps(body)


def nomad_deregistration(n: int) -> Request:
    return "PUT", f"/v1/agent/service/deregister/{nomad_id(n)}", ""


def nomad_catalog_registration(n: int, tagged: bool = True, deployment: int = 0) -> Request:
    """The same instance on one of `NODES` nodes, which a single server can only get through the catalog."""
    fields = {"ID": nomad_id(n, deployment), "Service": service(n), "Address": address(n), "Port": 8080}
    body = {"Node": node(n), "Address": address(n % NODES), "Service": {**fields, "Tags": tags(n) if tagged else []}}
    return "PUT", "/v1/catalog/register", json.dumps(body)


def nomad_catalog_deregistration(n: int, deployment: int = 0) -> Request:
    return "PUT", "/v1/catalog/deregister", json.dumps({"Node": node(n), "ServiceID": nomad_id(n, deployment)})


def native_registration(n: int, instance_id: str | None = None) -> Request:
    """The same instance in the HTTP API. Without an ID, the server generates one."""
    endpoint = {"type": "tcp", "value": f"{address(n)}:8080"}
    body = {"service_name": service(n), "endpoint": endpoint, "tags": tags(n), "lease": LEASE_SECONDS}
    return "POST", "/api/v1/instances", json.dumps({**body, "instance_id": instance_id} if instance_id else body)


def native_heartbeat(instance_id: str) -> Request:
    return "PUT", f"/api/v1/instances/{instance_id}/heartbeat", ""


def spring_consul_id(n: int) -> str:
    return f"{service(n)}-{node(n)}-8080"


def spring_consul_registration(n: int) -> Request:
    """Spring Cloud Consul with heartbeats enabled. The instance is critical until its first report."""
    body = {"ID": spring_consul_id(n), "Name": service(n), "Tags": [], "Address": address(n), "Port": 8080}
    body |= {"Meta": {"secure": "false"}, "Check": {"TTL": f"{LEASE_SECONDS}s"}}
    return "PUT", "/v1/agent/service/register?token=", json.dumps(body)


def spring_consul_report(n: int) -> Request:
    return "PUT", f"/v1/agent/check/pass/service:{spring_consul_id(n)}", ""


def spring_eureka_id(n: int) -> str:
    return f"{node(n)}.example.test:{service(n)}:8080"


def spring_eureka_registration(n: int) -> Request:
    app, url = service(n).upper(), f"http://{address(n)}:8080/"
    instance = {
        "instanceId": spring_eureka_id(n),
        "app": app,
        "hostName": address(n),
        "ipAddr": address(n),
        "status": "UP",
        "overriddenStatus": "UNKNOWN",
        "port": {"$": 8080, "@enabled": "true"},
        "securePort": {"$": 443, "@enabled": "false"},
        "vipAddress": service(n),
        "secureVipAddress": service(n),
        "homePageUrl": url,
        "statusPageUrl": f"{url}actuator/info",
        "healthCheckUrl": f"{url}actuator/health",
        "dataCenterInfo": {"@class": "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo", "name": "MyOwn"},
        "leaseInfo": {"renewalIntervalInSecs": 30, "durationInSecs": LEASE_SECONDS},
        "metadata": {"management.port": "8080", "zone": "east-1a", "version": "1.4.2"},
        "lastUpdatedTimestamp": STARTED_MILLISECONDS,
        "lastDirtyTimestamp": STARTED_MILLISECONDS,
    }
    return "POST", f"/eureka/apps/{app}", json.dumps({"instance": instance})


def spring_eureka_renewal(n: int) -> Request:
    query = f"status=UP&lastDirtyTimestamp={STARTED_MILLISECONDS}"
    return "PUT", f"/eureka/apps/{service(n).upper()}/{spring_eureka_id(n)}?{query}", ""


def registrator_path(n: int) -> str:
    return f"/v2/keys/skydns/local/skydns/{service(n)}/{node(n)}:{service(n)}_1:8080"


def registrator_registration(n: int) -> Request:
    """Registrator's `skydns2` backend, which renews a key by sending this request again."""
    value = json.dumps({"host": address(n), "port": 8080}, separators=(",", ":"))
    return "PUT", registrator_path(n), urlencode({"ttl": LEASE_SECONDS, "value": value})


def etcd_refresh(n: int) -> Request:
    """Renews Registrator's key without a value, as newer etcd v2 clients do."""
    return "PUT", f"{registrator_path(n)}?prevExist=true", urlencode({"refresh": "true", "ttl": LEASE_SECONDS})
