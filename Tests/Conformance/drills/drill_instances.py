"""One class for each kind of instance. `register`, `renew` and `delete` contact one node, and return an HTTP status."""

import json
from dataclasses import replace

import api_resources as lab
from api_resources import ETCD_PORT, SKYDNS_PREFIX, Request, json_request
from chaos_mortals import with_fields
from chaos_resources import RECORD, Texts, address
from drill_history import (
    HEARTBEAT,
    HTTP_PROBE,
    LEASE_SECONDS,
    PROBE_FALL,
    PROBE_INTERVAL_SECONDS,
    PROBE_TIMEOUT_SECONDS,
    TCP_PROBE,
)
from health_workload import Backend

PROBE = {"interval": f"{PROBE_INTERVAL_SECONDS}s", "timeout": f"{PROBE_TIMEOUT_SECONDS}s", "fall": PROBE_FALL}


def is_success(status):
    return status in range(200, 300)


class Permanent:
    service = "permanent"
    liveness = None
    resource_type = lab.Instance
    works_with_redis = True
    # Whether the instance belongs to the node that it registers at, so that its client can use no other.
    needs_agent = False

    def __init__(self, name, value, machine):
        self.name = name
        self.value = value
        self.machine = machine
        self.address = address(value)
        is_key = issubclass(self.resource_type, lab.EtcdKey)
        self.resource = self.resource_type(self.service, *([SKYDNS_PREFIX] if is_key else []))
        self.resource.texts = Texts(RECORD if is_key else "ADDRESS")
        self.path = self.resource.get(name).path

    def customize(self, document):
        """Modifies the JSON body of the registration."""

    def register(self, node):
        return node.send(with_fields(self.resource.put(self.name, self.value), self.customize))[0]

    def delete(self, node):
        return node.send(self.resource.delete(self.name))[0]

    def die(self):
        """Makes the instance's probes fail, if it has any."""


class ConsulCatalog(Permanent):
    service = "consul-catalog"
    resource_type = lab.ConsulService
    works_with_redis = False


class HTTPLease(Permanent):
    service = "http-lease"
    liveness = HEARTBEAT
    resource_type = lab.LeasedInstance

    def customize(self, document):
        document["ttl"] = LEASE_SECONDS

    def renew(self, node):
        return node.send(Request("PUT", f"{self.path}/heartbeat"))[0]


class EurekaLease(Permanent):
    service = "eureka-lease"
    liveness = HEARTBEAT
    resource_type = lab.EurekaInstance

    def customize(self, document):
        document["instance"]["leaseInfo"] = {"durationInSecs": LEASE_SECONDS}

    def renew(self, node):
        return node.send(Request("PUT", self.path))[0]


class EtcdV2Lease(Permanent):
    service = "etcd2-lease"
    liveness = HEARTBEAT
    resource_type = lab.EtcdV2Key
    works_with_redis = False

    def put(self, node, form=None):
        request = self.resource.put(self.name, self.value)
        return node.send(replace(request, body=f"{form or request.body}&ttl={LEASE_SECONDS}"))[0]

    def register(self, node):
        return self.put(node)

    def renew(self, node):
        return self.put(node, "refresh=true&prevExist=true")


class EtcdV3Lease(Permanent):
    service = "etcd3-lease"
    liveness = HEARTBEAT
    resource_type = lab.EtcdV3Key
    works_with_redis = False

    @staticmethod
    def call(node, method, document):
        return node.send(Request("POST", f"/v3/lease/{method}", json.dumps(document), port=ETCD_PORT))

    def register(self, node):
        status, body = self.call(node, "grant", {"TTL": LEASE_SECONDS})
        if not is_success(status):
            return status
        lease = json.loads(body)["ID"]
        put = with_fields(self.resource.put(self.name, self.value), lambda it: it.update(lease=lease))
        if is_success(status := node.send(put)[0]):
            self.lease = lease
        return status

    def renew(self, node):
        status, body = self.call(node, "keepalive", {"ID": self.lease})
        if not is_success(status):
            return status
        # This call is a stream, so it reports an error or an expired lease in the body.
        if not body or "result" not in (document := json.loads(body)):
            return 503
        return 200 if int(document["result"].get("TTL", 0)) > 0 else 404


class TTLCheck(Permanent):
    service = "ttl-check"
    liveness = HEARTBEAT

    def customize(self, document):
        document["checks"] = [{"type": "ttl", "ttl": f"{LEASE_SECONDS}s"}]

    def register(self, node):
        status = super().register(node)
        return self.renew(node) if is_success(status) else status

    def renew(self, node):
        return node.send(json_request("PUT", f"{self.path}/checks/ttl", {"state": "passing"}))[0]


class HTTPCheck(Permanent):
    service = "http-check"
    liveness = HTTP_PROBE

    def customize(self, document):
        document["checks"] = [{"type": "http", "path": "/", **PROBE}]

    def die(self):
        self.machine.failing_addresses.add(self.address)


class TCPCheck(Permanent):
    service = "tcp-check"
    liveness = TCP_PROBE

    def __init__(self, name, value, machine):
        super().__init__(name, value, machine)
        self.backend = Backend([machine], self.address)

    def customize(self, document):
        document["endpoint"]["value"] = f"{self.address}:{self.backend.port}"
        document["checks"] = [{"type": "tcp", **PROBE}]

    def die(self):
        self.backend.stop()


class AgentHTTPCheck(Permanent):
    service = "agent-http"
    liveness = HTTP_PROBE
    needs_agent = True

    def check(self):
        timing = {"Interval": PROBE["interval"], "Timeout": PROBE["timeout"], "FailuresBeforeCritical": PROBE_FALL}
        return {"HTTP": f"http://{self.address}/", **timing}

    @property
    def agent_id(self):
        return f"{self.service}-{self.name}"

    def register(self, node):
        body = {"ID": self.agent_id, "Name": self.service, "Address": self.address, "Port": 80, "Check": self.check()}
        return node.send(json_request("PUT", "/v1/agent/service/register", body))[0]

    def renew(self, node):
        """Looks for the service at its agent, as Spring Cloud Consul and Nomad do."""
        return node.send(Request("GET", f"/v1/agent/service/{self.agent_id}"))[0]

    def delete(self, node):
        return node.send(Request("PUT", f"/v1/agent/service/deregister/{self.agent_id}"))[0]

    def die(self):
        self.machine.failing_addresses.add(self.address)


class AgentTTLCheck(AgentHTTPCheck):
    service = "agent-ttl"
    liveness = HEARTBEAT
    works_with_redis = False

    def check(self):
        return {"TTL": f"{LEASE_SECONDS}s", "Status": "passing"}

    def renew(self, node):
        return node.send(Request("PUT", f"/v1/agent/check/pass/service:{self.agent_id}"))[0]


def kinds_for(store):
    kinds = Permanent, ConsulCatalog, HTTPLease, EurekaLease, EtcdV2Lease, EtcdV3Lease, TTLCheck, HTTPCheck, TCPCheck
    kinds += AgentHTTPCheck, AgentTTLCheck
    return [kind for kind in kinds if kind.works_with_redis or store != "redis"]
