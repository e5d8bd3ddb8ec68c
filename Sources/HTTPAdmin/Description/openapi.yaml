# The OpenAPI description of the HTTP API. scripts/describe-api.py embeds it in the binary and generates
# docs/reference/http-api-routes.md from it. Top-level x- keys only hold YAML anchors and are removed from both.
# scripts/describe-catalog.py generates deploy/catalog.schema.json from the schema CatalogFile.
openapi: 3.1.0
info:
  title: regdns
  version: v1
  summary: A service registry with a built-in DNS server.
  description: >-
    Register service instances, renew their leases with heartbeats, and look them up. The API is a superset of the
    Amalgam8 registry API. Bodies are JSON in UTF-8, and length limits count bytes. In request bodies, field names are
    case-insensitive, null is the same as an absent field, and unknown fields are ignored. With the operator token, the
    X-Regdns-Namespace header selects the namespace.
  license: {name: See the repository}
servers:
  - {url: /, description: 'The HTTP port (--http)'}
tags:
  - {name: instances, description: 'Register, renew, list and deregister service instances'}
  - {name: services, description: 'List services and watch them for changes'}
  - {name: health, description: 'Report TTL checks, and drain instances and hosts'}
  - {name: policies, description: 'Per-service routing policies, which select and order the instances in DNS responses'}
  - {name: records, description: 'DNS records from dynamic updates (RFC 2136)'}
  - {name: lookup, description: 'Resolve a name and explain the result'}
  - {name: definitions, description: 'Per-service documents that exist independently of instances'}
  - {name: transfer, description: 'Export and import everything in a namespace, and apply catalog files'}
  - {name: history, description: 'Who changed what, and undoing a change'}
  - {name: revocations, description: 'Revoked client tokens'}
  - {name: operations, description: 'Liveness, readiness, status and metrics'}
  - {name: sources, description: 'Sources that regdns discovers services from'}
  - {name: cluster, description: 'Cluster membership, gossip keys and replication state. Without --gossip, these routes return 409'}
  - {name: invitations, description: 'Invitations, with which a new node gets the secrets and settings of the cluster'}
security:
  - {}
  - token: []
  - operators: []

x-any: &any
  '400': {$ref: '#/components/responses/Malformed'}
  '403': {$ref: '#/components/responses/Rejected'}
  '408': {$ref: '#/components/responses/TooSlow'}
  '413': {$ref: '#/components/responses/TooLong'}
  '417': {$ref: '#/components/responses/Unexpected'}
  '431': {$ref: '#/components/responses/HeadTooLong'}
  '503': {$ref: '#/components/responses/Unavailable'}
x-tenant: &tenant
  <<: *any
  '301': {$ref: '#/components/responses/HTTPSOnly'}
  '401': {$ref: '#/components/responses/Unauthorized'}
  '415': {$ref: '#/components/responses/ContentType'}
  '429': {$ref: '#/components/responses/TooMany'}
x-operators: &operators
  <<: *tenant
  '403': {$ref: '#/components/responses/OperatorsOnly'}
x-cluster: &cluster
  <<: *operators
  '409': {$ref: '#/components/responses/NoCluster'}
x-for-operators: &for-operators
  - {}
  - operators: []
x-id: &id
  - {$ref: '#/components/parameters/id'}
x-registration: &registration
  required: true
  content: {application/json: {schema: {$ref: '#/components/schemas/Registration'}}}
x-update: &update
  required: true
  content: {application/json: {schema: {$ref: '#/components/schemas/Update'}}}
x-drain: &drain
  required: false
  content: {application/json: {schema: {$ref: '#/components/schemas/DrainRequest'}}}
x-key: &key
  required: true
  content: {application/json: {schema: {$ref: '#/components/schemas/GossipKey'}}}

paths:
  /api/v1/instances:
    get:
      operationId: ListInstances
      tags: [instances]
      summary: List instances
      description: >-
        If the request has no filter (fields is not a filter), STARTING, OUT_OF_SERVICE and drained instances are omitted,
        and so are those with a critical check in their checks field.
      parameters:
        - {name: id, in: query, description: 'Filter by instance ID', schema: {type: string}}
        - {name: service_name, in: query, description: 'Filter by service name', schema: {type: string}, example: web}
        - &status-filter {name: status, in: query, description: 'Filter by the effective status, which includes health; ALL matches every status', schema: {type: string}, example: ALL}
        - &tags-filter {name: tags, in: query, description: 'Comma-separated tags; an instance must have all of them. The parameter can be repeated', schema: {type: string}, example: v1}
        - &healthy {name: healthy, in: query, description: 'List only instances that are UP, not drained and have no critical check', schema: {type: boolean}}
        - {name: locality, in: query, description: 'List only the instances that prefer-local selects for a client in this REGION/ZONE or ZONE', schema: {type: string, pattern: '^([A-Za-z0-9._-]{1,63}/)?[A-Za-z0-9._-]{0,63}$'}}
        - $ref: '#/components/parameters/fields'
        - $ref: '#/components/parameters/known'
      responses:
        <<: *tenant
        '304': {$ref: '#/components/responses/NotModified'}
        '200':
          description: The matching instances
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [instances]
                properties: {instances: {type: array, items: {$ref: '#/components/schemas/Instance'}}}
    post:
      operationId: Register
      tags: [instances]
      summary: Register an instance
      description: >-
        Replaces any instance with the same ID, unless replace is false. Without instance_id, the ID is derived from the
        service name and endpoint. Holders that register the same ID, service and endpoint share the instance.
      requestBody: *registration
      responses:
        <<: *tenant
        '201':
          description: The instance is registered
          headers: {Location: {description: 'URL of the instance', schema: {type: string}}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Registered'}}}
          links:
            renew: {operationId: Renew, parameters: {id: '$response.body#/id'}}
            get: {operationId: GetInstance, parameters: {id: '$response.body#/id'}}
            deregister: {operationId: Deregister, parameters: {id: '$response.body#/id'}}
        '403': {$ref: '#/components/responses/Full'}
        '409': {$ref: '#/components/responses/Taken'}
  /api/v1/instances/{id}:
    parameters: *id
    get:
      operationId: GetInstance
      tags: [instances]
      summary: Get an instance
      parameters:
        - $ref: '#/components/parameters/fields'
        - $ref: '#/components/parameters/known'
      responses:
        <<: *tenant
        '304': {$ref: '#/components/responses/NotModified'}
        '200':
          description: The instance
          content: {application/json: {schema: {$ref: '#/components/schemas/Instance'}}}
        '404': {$ref: '#/components/responses/NotFound'}
    put:
      operationId: Update
      tags: [instances]
      summary: Replace an instance
      description: If the body has an instance_id, it must match the ID in the path.
      requestBody: *update
      responses:
        <<: *tenant
        '200':
          description: The instance is replaced and its lease restarts
          content: {application/json: {schema: {$ref: '#/components/schemas/Registered'}}}
        '403': {$ref: '#/components/responses/Full'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
    patch:
      operationId: Patch
      tags: [instances]
      summary: Change the weight, priority, tags, locality or DNS TTL of an instance
      description: Other fields, the lease and the health stay as they are. The next registration replaces the changes.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Patch'}}}
      responses:
        <<: *tenant
        '200':
          description: The changed instance
          content: {application/json: {schema: {$ref: '#/components/schemas/Instance'}}}
        '403': {$ref: '#/components/responses/Full'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
    delete:
      operationId: Deregister
      tags: [instances]
      summary: Deregister an instance
      description: With holder, removes that holder, and deregisters the instance only if it was the last.
      parameters:
        - {name: exit_status, in: query, description: 'Other than 0 if the program crashed. Its service is then down if this was its last instance. Otherwise, under min_local, the instance is DOWN until its lease expires. A value outside 0 to 255 is ignored with a warning', schema: {anyOf: [{type: integer}, {type: string}]}}
        - $ref: '#/components/parameters/holder'
      responses:
        <<: *tenant
        '200':
          description: 'Success. The body is empty, or an object with any warnings and, with holder, the remaining holders'
          headers: &history-id {X-Regdns-History-Id: {description: 'The history entry of the delete, for an undo', schema: {type: string}}}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
  /api/v1/instances/{id}/heartbeat:
    parameters: *id
    put:
      operationId: Renew
      tags: [instances]
      summary: Renew the lease of an instance
      description: After a 410 response, register the instance again.
      parameters:
        - $ref: '#/components/parameters/holder'
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Done'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
  /api/v1/heartbeats:
    post:
      operationId: RenewMany
      tags: [instances]
      summary: Renew the leases of many instances
      description: >-
        Renews up to 1,000 leases in one request. Unknown IDs are listed in the response and do not affect the others.
        The request is safe to retry after a 503.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [ids]
              properties:
                ids: {type: array, maxItems: 1000, items: {type: [string, 'null']}, description: 'Instance IDs'}
                holders:
                  type: [array, 'null']
                  maxItems: 1000
                  items: {type: [string, 'null'], pattern: '^[A-Za-z0-9-]{0,64}$'}
                  description: 'The holder for each ID, in the same order; empty for none'
            example: {ids: [web-1, web-2]}
      responses:
        <<: *tenant
        '200':
          description: All existing instances are renewed
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [renewed, gone]
                properties:
                  renewed: {type: integer, description: 'Number of renewed leases'}
                  gone: {type: array, items: {type: string}, description: 'IDs that no longer exist, or not for their holder, and must be registered again'}
  /api/v1/services:
    get:
      operationId: ListServices
      tags: [services]
      summary: List the names of all services
      parameters:
        - $ref: '#/components/parameters/known'
      responses:
        <<: *tenant
        '304': {$ref: '#/components/responses/NotModified'}
        '200':
          description: The service names
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [services]
                properties:
                  services: {type: array, items: {type: string}}
                  dns_names:
                    type: object
                    description: DNS names of the services whose DNS name differs from the registered name
                    additionalProperties: {$ref: '#/components/schemas/Names'}
  /api/v1/services/{name}:
    get:
      operationId: ListServiceInstances
      tags: [services]
      summary: List the instances of a service
      parameters:
        - {name: name, in: path, required: true, description: 'Service name', schema: {type: string, minLength: 1}, example: web}
        - *healthy
        - *status-filter
        - *tags-filter
        - {name: locality, in: query, description: 'List only the instances that prefer-local selects for a client in this REGION/ZONE or ZONE. Another value is ignored with a warning', schema: {type: string}}
        - $ref: '#/components/parameters/known'
      responses:
        <<: *tenant
        '304': {$ref: '#/components/responses/NotModified'}
        '200':
          description: The instances of the service, in any status unless a filter is set
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [service_name, instances]
                properties:
                  service_name: {type: string}
                  warnings: {type: array, items: {type: string}, description: 'The unknown parameters and invalid values, which were ignored'}
                  instances: {type: array, items: {$ref: '#/components/schemas/Instance'}}
        '404': {$ref: '#/components/responses/NotFound'}
    delete:
      operationId: DeleteService
      tags: [services]
      summary: Delete a service
      description: Deregisters all instances that no source manages, and ends the down state. The policy, the definition and drains stay.
      parameters:
        - {name: name, in: path, required: true, description: 'Service name', schema: {type: string, minLength: 1}, example: web}
      responses:
        <<: *tenant
        '200':
          description: What was deleted
          headers: *history-id
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [deleted, remaining, was_down]
                properties:
                  deleted: {type: array, items: {type: string}, description: 'Instance IDs'}
                  remaining: {type: integer, description: 'The number of instances that a source manages'}
                  was_down: {type: boolean, description: 'Whether the service had lost its last instance'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
  /api/v1/services/{name}/clients:
    get:
      operationId: ListServiceClients
      tags: [services]
      summary: List who has looked a service up in the last day
      description: >-
        Covers DNS queries and HTTP reads of the service, which need not exist. An empty list does not prove that the
        service has no clients, because clients can cache its addresses.
      parameters:
        - {name: name, in: path, required: true, description: 'Service name', schema: {type: string, minLength: 1}, example: web}
        - {name: limit, in: query, description: 'The most clients; the default is 10000', schema: {type: integer, minimum: 1, maximum: 10000}}
      responses:
        <<: *tenant
        '200':
          description: The clients, with the most recent first
          content: {application/json: {schema: {$ref: '#/components/schemas/ClientReport'}}}
        '501': {$ref: '#/components/responses/NoTraffic'}
  /api/v1/traffic:
    get:
      operationId: GetTraffic
      tags: [lookup]
      summary: List the most frequent DNS names and clients, and the missing names
      description: >-
        A token sees the lookups of its own namespace. The operator token sees those of all namespaces and of names
        outside their domains, unless it selects one namespace with the parameter ns.
      parameters:
        - {name: limit, in: query, description: 'The length of each list; the default is 20', schema: {type: integer, minimum: 1, maximum: 100}}
      responses:
        <<: *tenant
        '200':
          description: The lists, with the highest rate first
          content: {application/json: {schema: {$ref: '#/components/schemas/TrafficReport'}}}
        '501': {$ref: '#/components/responses/NoTraffic'}
  /api/v1/down-services:
    get:
      operationId: ListDownServices
      tags: [services]
      summary: List the services that have no healthy instance
      description: Includes those that lost their last instance in the past 24 hours, unless it was removed deliberately.
      responses:
        <<: *tenant
        '200':
          description: The services, sorted by name
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [services]
                properties:
                  services: {type: array, items: {$ref: '#/components/schemas/DownService'}}
  /api/v1/events:
    get:
      operationId: Events
      tags: [services]
      summary: Watch for changes
      description: >-
        Streams server-sent events. The first is ready; registered, updated, deregistered and expired events follow, each
        with the instance and the revision. A compacted event means that changes were missed, so list the instances again.
        A change of health is an updated event; if the state changed, its transition field has the states from and to.
        A deregistered event has an exit_status field if the instance's program crashed and reported that to this node.
        An idle stream carries a comment at least every 15 seconds.
      parameters:
        - {name: service_name, in: query, description: 'Filter by service name', schema: {type: string}}
        - {name: Last-Event-ID, in: header, description: 'Resume after this revision', schema: {type: string, pattern: '^[0-9]{0,18}$'}}
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Stream'}
  /api/v1/site/exports:
    get:
      operationId: FollowSite
      tags: [services]
      summary: Follow the services that this site exports
      description: >-
        Nodes with --peer-site use this route. It needs a site peer token, or an unscoped one of the default namespace.
        A node without --site responds with 409, and one that may lack data with 503.
      parameters:
        - {name: max_isolation_ms, in: query, description: 'Respond even if this node has been cut off from its cluster or its store for up to this long', schema: {type: integer, minimum: 0, maximum: 9223372036854775807}}
      responses:
        <<: *tenant
        '200':
          description: 'An endless stream of snapshot, put, remove and commit messages, with one JSON object per line'
          content:
            application/x-ndjson:
              schema: {type: string}
        '409': {$ref: '#/components/responses/NoSite'}
  /api/v1/prometheus/targets:
    get:
      operationId: ListPrometheusTargets
      tags: [services]
      summary: List instances as Prometheus targets
      description: The format is that of Prometheus's HTTP service discovery. Instances without a host are omitted.
      parameters:
        - {name: service, in: query, description: 'Only instances of one of these services', schema: {type: array, items: {type: string, minLength: 1}}}
        - {name: tag, in: query, description: 'Only instances with all of these tags', schema: {type: array, items: {type: string, minLength: 1}}}
        - {name: healthy, in: query, description: 'Whether to list only the instances that can take traffic', schema: {type: string, enum: ['true', 'false']}}
        - &allow-incomplete {name: X-Regdns-Allow-Incomplete, in: header, description: 'A node that may lack data responds with 503 unless this is true or names its state, and then names its state in X-Regdns-Incomplete', schema: {type: string}, example: 'true'}
      responses:
        <<: *tenant
        '200':
          description: One target group for each instance
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  additionalProperties: false
                  required: [targets, labels]
                  properties:
                    targets: {type: array, items: {type: string}, description: 'The host of the instance, with its port if it has one'}
                    labels: {type: object, additionalProperties: {type: string}, description: 'Labels whose names start with `__meta_regdns_`'}
  /api/v1/skipped:
    get:
      operationId: ListSkipped
      tags: [services]
      summary: List keys that are not valid service records
      description: These are values that etcd clients wrote under the SkyDNS prefix and that regdns cannot resolve.
      responses:
        <<: *tenant
        '200':
          description: The keys and the reason each is skipped
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [skipped]
                properties:
                  skipped:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [key, reason]
                      properties: {key: {type: string}, reason: {type: string}}
  /api/v1/instances/{id}/checks/{check}:
    parameters:
      - {$ref: '#/components/parameters/id'}
      - {name: check, in: path, required: true, description: 'Check ID', schema: {type: string, minLength: 1}, example: ttl}
    put:
      operationId: ReportCheck
      tags: [health]
      summary: Report the state of a TTL check
      description: The check turns critical if the next report does not arrive within its TTL. A report also renews the lease.
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/CheckReport'}}}
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/DoneWithWarnings'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
  /api/v1/instances/{id}/drain:
    parameters: *id
    put:
      operationId: DrainInstance
      tags: [health]
      summary: Drain an instance
      description: >-
        Takes an instance from any API or source out of service. The drain survives re-registration, and lasts until it
        is deleted or the instance has been absent for 24 hours.
      requestBody: *drain
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Drained'}
        '403': {$ref: '#/components/responses/Full'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
    delete:
      operationId: UndrainInstance
      tags: [health]
      summary: End the drain of an instance
      description: Returns 409 if only the drain of its host applies to the instance.
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Undrained'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
  /api/v1/hosts/{address}/drain:
    parameters:
      - name: address
        in: path
        required: true
        description: The IP address or host name in the endpoints of the instances
        schema: {type: string, minLength: 1, maxLength: 253}
        example: 10.0.0.9
    put:
      operationId: DrainHost
      tags: [health]
      summary: Drain all current and future instances on a host
      requestBody: *drain
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Drained'}
        '403': {$ref: '#/components/responses/Full'}
        '409': {$ref: '#/components/responses/Conflict'}
    delete:
      operationId: UndrainHost
      tags: [health]
      summary: End the drain of a host
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Undrained'}
        '409': {$ref: '#/components/responses/Conflict'}
  /api/v1/drains:
    get:
      operationId: ListDrains
      tags: [health]
      summary: List the drains of instances and hosts
      responses:
        <<: *tenant
        '200':
          description: 'The drains, including those of instances that are no longer registered'
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [drains]
                properties: {drains: {type: array, items: {$ref: '#/components/schemas/Drain'}}}
  /api/v1/policies:
    get:
      operationId: ListPolicies
      tags: [policies]
      summary: List routing policies
      parameters:
        - &explain-policy {name: explain, in: query, description: 'With the value true, adds failover_site and warnings', schema: {type: string}, example: 'true'}
      responses:
        <<: *tenant
        '200':
          description: The policies
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [policies]
                properties: {policies: {type: array, items: {$ref: '#/components/schemas/Policy'}}}
  /api/v1/policies/{service}:
    parameters:
      - name: service
        in: path
        required: true
        description: 'Service name, in any case'
        schema: {type: string, minLength: 1, maxLength: 128}
        example: web
    get:
      operationId: GetPolicy
      tags: [policies]
      summary: Get the routing policy of a service
      parameters:
        - *explain-policy
      responses:
        <<: *tenant
        '200': &policy
          description: The policy
          content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}
        '404': {$ref: '#/components/responses/NotFound'}
    put:
      operationId: SetPolicy
      tags: [policies]
      summary: Create or replace the routing policy of a service
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}
      responses:
        <<: *tenant
        '200': *policy
        '403': {$ref: '#/components/responses/Full'}
        '409': {$ref: '#/components/responses/Conflict'}
    delete:
      operationId: DeletePolicy
      tags: [policies]
      summary: Delete the routing policy of a service
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Done'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
  /api/v1/records:
    get:
      operationId: ListRecords
      tags: [records]
      summary: List dynamic records
      description: >-
        Lists the records that dynamic updates have added, ordered by name with its labels read from the root. A page
        has at most 1,000 records and about 4 MiB.
      parameters:
        - {name: name, in: query, description: 'List only the records at exactly this name', schema: {type: string}, example: laptop.skydns.local}
        - {name: after, in: query, description: 'The value of next in the previous page', schema: {type: string}}
      responses:
        <<: *tenant
        '200':
          description: One page of records
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [records]
                properties:
                  records: {type: array, items: {$ref: '#/components/schemas/DynamicRecord'}}
                  next: {type: string, description: 'Present if there is another page. Pass it as after'}
  /api/v1/lookup:
    get:
      operationId: Lookup
      tags: [lookup]
      summary: Resolve a name and explain the result
      description: >-
        Returns the response that a DNS client of your namespace would get over TCP, with an explanation. The text of
        each reason is for people and may change; programs should use its what field.
      parameters:
        - name: name
          in: query
          required: true
          description: A domain name, or an IP address for a reverse lookup
          schema: &domain-name
            type: string
            maxLength: 253
            pattern: '^(\.|([^.\\]|\\[^0-9]|\\[01][0-9]{2}|\\2[0-4][0-9]|\\25[0-5]){1,63}(\.([^.\\]|\\[^0-9]|\\[01][0-9]{2}|\\2[0-4][0-9]|\\25[0-5]){1,63})*\.?)$'
          example: web.skydns.local
        - name: type
          in: query
          description: 'Record type; the default is A, or PTR for an IP address'
          schema: {type: string, pattern: x-record-types}
          example: SRV
        - {name: client, in: query, description: 'The IP address whose locality to assume; the default is that of the caller', schema: {type: string, anyOf: [{format: ipv4}, {format: ipv6}]}}
      responses:
        <<: *tenant
        '200':
          description: The DNS response and its explanation
          content: {application/json: {schema: {$ref: '#/components/schemas/Answer'}}}
  /api/v1/definitions:
    get:
      operationId: ListDefinitions
      tags: [definitions]
      summary: List definitions
      parameters:
        - {name: after, in: query, description: 'Start after this service name', schema: {type: string}}
      responses:
        <<: *tenant
        '200':
          description: 'Definitions by service name. If there are more, pass next as the after parameter'
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [definitions]
                properties:
                  definitions: {type: object, additionalProperties: {$ref: '#/components/schemas/Definition'}}
                  next: {type: string}
  /api/v1/definitions/{service}:
    parameters:
      - name: service
        in: path
        required: true
        description: Service name
        schema: {type: string, minLength: 1, maxLength: 64}
        example: web
    get:
      operationId: GetDefinition
      tags: [definitions]
      summary: Get the definition of a service
      responses:
        <<: *tenant
        '200':
          description: 'The definition, exactly as it was stored'
          content: {application/json: {schema: {$ref: '#/components/schemas/Definition'}}}
        '404': {$ref: '#/components/responses/NotFound'}
    put:
      operationId: Define
      tags: [definitions]
      summary: Create or replace the definition of a service
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Definition'}}}
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Defined'}
        '201': {$ref: '#/components/responses/Defined'}
        '403': {$ref: '#/components/responses/Full'}
        '409': {$ref: '#/components/responses/Conflict'}
    delete:
      operationId: Undefine
      tags: [definitions]
      summary: Delete the definition of a service
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Done'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
  /api/v1/export:
    get:
      operationId: Export
      tags: [transfer]
      summary: Export all entries of the namespace
      description: >-
        Streams the lines that regdns export writes after its header. A complete response ends with the line
        {"end":true}.
      parameters:
        - {name: sources, in: query, description: 'Whether to include the instances that sources discovered', schema: {type: string, enum: ['true', 'false']}}
        - *allow-incomplete
      responses:
        <<: *tenant
        '200': {description: 'One JSON object per line', content: {application/x-ndjson: {}}}
  /api/v1/import:
    post:
      operationId: Import
      tags: [transfer]
      summary: Import one entry
      description: >-
        The body is one line of an export, of up to 10 MiB, for an instance, a key, a Consul node or a Consul session.
        It replaces the entry of the same name.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: One export entry
              properties:
                instance: {description: 'An instance, with its other fields in details'}
                key: {description: 'A key, with its value in value or value_base64'}
                drain: {description: 'A drain of an instance or a host'}
                policy: {description: 'The name of a service, with its routing policy in value'}
                record: {description: 'A DNS record from a dynamic update'}
                consul_node: {description: 'A node of the Consul API'}
                consul_session: {description: 'A session of the Consul API'}
              example: {key: /config/color, value: blue}
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/DoneWithWarnings'}
        '403': {$ref: '#/components/responses/Full'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
  /api/v1/apply:
    post:
      operationId: Apply
      tags: [transfer]
      summary: Create, change and prune the entries of catalog files
      description: >-
        regdns apply uses this route. The body may have up to 256 items in all its lists together, and up to 4 MiB. An
        invalid item, an unknown field or an unknown parameter returns 400, and nothing is written. Otherwise each item
        is applied separately and has its own result. The instances are permanent.
      parameters:
        - {name: dry_run, in: query, description: 'Whether to only report what would happen. A read-only token is then sufficient', schema: {type: string, enum: ['true', 'false']}}
        - {name: managed_by, in: query, description: 'The owner to record for each instance and policy. Required for prune', schema: {type: string, pattern: '^[A-Za-z0-9._/-]{1,64}$'}, example: team-db}
        - {name: take_over, in: query, description: 'Whether to change or adopt the entries that a client, a source or another owner wrote', schema: {type: string, enum: ['true', 'false']}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ApplyRequest'}}}
      responses:
        <<: *tenant
        '200':
          description: 'One result for each item, in the order instances, policies, prune.instances, prune.policies'
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [results]
                properties:
                  results: {type: array, items: {$ref: '#/components/schemas/ApplyResult'}}
                  needed_room: {$ref: '#/components/schemas/ApplyRoom'}
                  room: {$ref: '#/components/schemas/ApplyRoom'}
                  warning: {type: string, description: 'Present if the node cannot reach at least half of its cluster'}
  /api/v1/backup:
    get:
      operationId: Backup
      tags: [transfer]
      summary: Stream a backup of the permanent entries
      description: >-
        The response is the file that regdns backup writes. It covers all namespaces with the operator token or on a
        server without authentication, and otherwise the client's own namespace. A complete response ends with a line
        that has the entry count and the SHA-256 of all previous lines.
      parameters:
        - {name: ns, in: query, description: 'Back up only this namespace', schema: &namespace {type: string, minLength: 1, maxLength: 1024, pattern: '^[^\x00-\x1f\x7f]+$'}, example: default}
        - *allow-incomplete
      responses:
        <<: *tenant
        '200': {description: 'One JSON object per line', content: {application/x-ndjson: {}}}
  /api/v1/restore:
    post:
      operationId: Restore
      tags: [transfer]
      summary: Restore or prune a batch of permanent entries
      description: >-
        Each operation is applied separately and has its own result. Leased and discovered instances and locked keys
        are skipped. The body may be up to 16 MiB. A namespace other than the client's own requires the operator token.
      parameters:
        - {name: ns, in: query, description: "Namespace to write to; the default is the client's own", schema: *namespace, example: default}
        - {name: service, in: query, description: 'Skip the operations that would change anything but this service and Consul nodes', schema: {type: string}}
        - {name: skip_shared, in: query, description: 'Whether to skip the keys of an etcd store that are outside --path-prefix', schema: {type: string, enum: ['true', 'false']}}
        - {name: dry_run, in: query, description: 'Whether to only validate the operations', schema: {type: string, enum: ['true', 'false']}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: A batch of operations
              required: [operations]
              properties:
                operations:
                  type: array
                  maxItems: 256
                  description: >-
                    Each is an object with either put, an entry line of a backup as a string, or delete, an object with
                    the entry's kind and its Base64-encoded name and instance ID (name, instance)
                  items: {type: object}
              example: {operations: [{put: '{"key":"/config/color","value":"blue"}'}]}
      responses:
        <<: *tenant
        '200':
          description: One result for each operation, in order
          content:
            application/json:
              schema:
                type: object
                required: [results]
                properties:
                  results:
                    type: array
                    items:
                      type: object
                      required: [status]
                      properties:
                        status: {type: string, enum: [ok, skipped, failed]}
                        reason: {type: string, description: 'Why the operation was skipped or failed, or a warning'}
                        shared: {type: boolean, description: 'Set if skip_shared applies to the key, and its value differs'}
  /api/v1/history:
    get:
      operationId: ListHistory
      tags: [history]
      summary: List the changes to the namespace, newest first
      description: A page may have fewer entries than the limit, or none. Continue as long as it has the field next.
      parameters:
        - {name: service_name, in: query, description: 'Only the changes of this service, drained host or dynamic record name, in any case', schema: {type: string}}
        - {name: q, in: query, description: 'Only the changes with this text in a name, an endpoint, a tag or the author', schema: {type: string}}
        - name: since
          in: query
          description: A duration such as 24h or 7d, or an RFC 3339 time
          schema: {anyOf: [{type: string, pattern: '^(0|[0-9]{1,4}d|([0-9]{1,5}(\.[0-9]{1,9})?(ms|[smh])){0,4})$'}, {type: string, format: date-time}]}
          example: 24h
        - {name: before, in: query, description: 'Only entries that are older than this ID; use next from the previous page', schema: {type: string, pattern: '^[0-2]?[0-9a-fA-F]{0,15}$'}, example: 1a2d60942ab48e42}
        - {name: limit, in: query, description: 'The most entries; the default is 100', schema: {type: integer, minimum: 1, maximum: 1000}}
      responses:
        <<: *tenant
        '200':
          description: One page
          content: {application/json: {schema: {$ref: '#/components/schemas/HistoryPage'}}}
        '501': {$ref: '#/components/responses/NoHistory'}
    post:
      operationId: BeginHistoryEntry
      tags: [history]
      summary: Make several requests one entry of the history
      description: >-
        Checks that an entry of the given size could be undone, and returns a ticket. For an hour, the changes of all
        requests that send the ticket to this node in the X-Regdns-History-Ticket header form one entry. Another node,
        or this one after a restart, ignores the ticket. To find out whether that has happened, send the ticket
        with a dry run of the undo, which then returns 409.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: What the requests will change
              additionalProperties: false
              properties:
                changes: {type: [integer, 'null'], minimum: 0, maximum: 1099511627776, description: 'The number of instances, drains, policies and records'}
                bytes: {type: [integer, 'null'], minimum: 0, maximum: 1125899906842624, description: 'Their size as JSON, before and after'}
                service_name: {type: [string, 'null'], description: 'A service whose instances will be deleted'}
              example: {changes: 20, bytes: 4000}
      responses:
        <<: *tenant
        '200':
          description: The entry, which the history lists from its first change
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [id, ticket]
                properties:
                  id: {type: string, description: 'Entry ID'}
                  ticket: {type: string, description: 'The value for X-Regdns-History-Ticket'}
        '409': {$ref: '#/components/responses/NoRoomInHistory'}
        '501': {$ref: '#/components/responses/NoHistory'}
  /api/v1/history/{id}/undo:
    post:
      operationId: Undo
      tags: [history]
      summary: Revert an entry of the history
      description: >-
        Needs the rights of all its writes. Without skip_changed, nothing is written unless all of the entry can be
        reverted. The writes are not atomic, so check each status. Repeating an undo is safe.
      parameters:
        - {name: id, in: path, required: true, description: 'Entry ID', schema: {type: string, pattern: '^[0-2]?[0-9a-fA-F]{1,15}$'}, example: 1a2d60942ab48e42}
        - {name: dry_run, in: query, description: 'Whether to only report what would happen, including conflicts', schema: {type: string, enum: ['true', 'false']}}
        - {name: skip_changed, in: query, description: 'Whether to undo the rest if something has changed since or cannot be reverted', schema: {type: string, enum: ['true', 'false']}}
      responses:
        <<: *tenant
        '200':
          description: The result of each write
          content: {application/json: {schema: {$ref: '#/components/schemas/UndoResult'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/NotUndone'}
        '501': {$ref: '#/components/responses/NoHistory'}
  /api/v1/revocations:
    get:
      operationId: Revocations
      tags: [revocations]
      summary: List the revocations of all namespaces
      security: *for-operators
      responses:
        <<: *operators
        '200':
          description: The revocations, oldest first
          content:
            application/json:
              schema:
                type: object
                required: [revocations, older_nodes, unreachable_nodes, knows_all_nodes]
                properties:
                  revocations: {type: array, items: {$ref: '#/components/schemas/Revocation'}}
                  older_nodes: &older-nodes {type: array, items: {type: string}, description: 'The nodes whose release does not enforce revocations'}
                  unreachable_nodes: &unreachable-nodes {type: array, items: {type: string}, description: 'The members that get new revocations only when they return'}
                  knows_all_nodes: &knows-all-nodes {type: boolean, description: 'False with an external store, where only the nodes that run checks or Consul agents are known'}
    post:
      operationId: Revoke
      tags: [revocations]
      summary: Revoke a token, or the tokens of a subject
      description: >-
        Send either token or subject. A server without --auth jwt returns 409. A subject's revocation applies
        immediately, but the response waits for the next second, so that a new token with whole seconds in iat is
        valid. It also waits for a difference of up to five seconds from client_time. Send the requests for many
        subjects concurrently.
      security: *for-operators
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: What to revoke
              additionalProperties: false
              properties:
                token: {type: string, description: 'A JWT'}
                subject: {type: string, minLength: 1, maxLength: 255, description: 'The sub claim of the tokens'}
                namespace: {type: string, description: "The subject's namespace; the default is default"}
                client_time: {type: string, format: date-time, description: "With subject, the time on the machine that issues tokens. It counts if it is ahead of the server's, by up to five minutes"}
              example: {subject: ci, namespace: team}
      responses:
        <<: *operators
        '200':
          description: The revocation
          content:
            application/json:
              schema:
                type: object
                required: [revocation, warnings, older_nodes, unreachable_nodes, knows_all_nodes]
                properties:
                  revocation: {$ref: '#/components/schemas/Revocation'}
                  warnings: {type: array, items: {type: string}, description: 'Doubts about the token, the subject, the namespace or the clocks'}
                  older_nodes: *older-nodes
                  unreachable_nodes: *unreachable-nodes
                  knows_all_nodes: *knows-all-nodes
        '409': {$ref: '#/components/responses/Conflict'}
  /api/v1/revocations/restore:
    post:
      operationId: RestoreRevocations
      tags: [revocations]
      summary: Add up to 64 revocations from a backup or another server
      security: *for-operators
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: A batch of at most 64 revocations
              additionalProperties: false
              required: [revocations]
              properties:
                revocations: {type: array, maxItems: 64, items: {$ref: '#/components/schemas/Revocation'}}
              example: {revocations: [{namespace: team, subject: ci, revoked: '2026-01-02T03:04:05Z'}]}
      responses:
        <<: *operators
        '200':
          description: The number of revocations that the server did not have
          content: {application/json: {schema: {type: object, required: [added], properties: {added: {type: integer}}}}}
  /uptime:
    get:
      operationId: Uptime
      tags: [operations]
      summary: Get uptime, load averages and build information
      security: []
      responses:
        <<: *any
        '200':
          description: The health report in Amalgam8's format
          content: {application/json: {schema: {$ref: '#/components/schemas/Uptime'}}}
  /healthz:
    get: &health
      operationId: Health
      tags: [operations]
      summary: Check liveness
      description: A 503 response lists the components that are stalled; restart the server.
      security: []
      responses:
        <<: *any
        '200':
          description: 'The server is alive; the other fields describe its configuration'
          content:
            application/json:
              schema:
                type: object
                required: [status, node]
                properties: {status: {const: alive}, node: {type: string}}
                additionalProperties: {type: string}
    head: {<<: *health, operationId: HealthHead, summary: 'Same as GET, without a response body'}
  /readyz:
    get: &ready
      operationId: Ready
      tags: [operations]
      summary: Check readiness
      description: A 503 response lists the reasons why the server is not ready.
      security: []
      responses:
        <<: *any
        '200':
          description: The server is ready
          content: {application/json: {schema: {$ref: '#/components/schemas/Readiness'}}}
        '503':
          description: 'The server is not ready, or is stalled'
          content:
            application/json:
              schema:
                anyOf: [{$ref: '#/components/schemas/Readiness'}, {$ref: '#/components/schemas/Error'}]
    head: {<<: *ready, operationId: ReadyHead, summary: 'Same as GET, without a response body'}
  /metrics:
    get: &metrics
      operationId: Metrics
      tags: [operations]
      summary: Get Prometheus metrics
      security: *for-operators
      responses:
        <<: *operators
        '200':
          description: Metrics in the Prometheus text format
          content: {text/plain: {schema: {type: string}}}
    head: {<<: *metrics, operationId: MetricsHead, summary: 'Same as GET, without a response body'}
  /openapi.json:
    get: &description
      operationId: Description
      tags: [operations]
      summary: Get this OpenAPI document
      security: []
      parameters:
        - {name: If-None-Match, in: header, description: 'ETag of a cached copy', schema: {type: string}}
      responses:
        <<: *any
        '200':
          description: The OpenAPI document
          headers: {ETag: {required: true, description: 'Changes whenever the document changes', schema: {type: string}}}
          content: {application/json: {schema: {type: object}}}
        '304': {description: 'The cached copy is current'}
    head: {<<: *description, operationId: DescriptionHead, summary: 'Same as GET, without a response body'}
  /api/v1/status:
    get:
      operationId: Status
      tags: [operations]
      summary: 'Get the status of this node'
      security: *for-operators
      responses:
        <<: *operators
        '200':
          description: Counts, configuration, problems and warnings
          content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}
  /api/v1/namespaces:
    get:
      operationId: ListNamespaces
      tags: [operations]
      summary: List namespaces
      security: *for-operators
      responses:
        <<: *operators
        '200':
          description: The default namespace and all others that have data, sorted by name
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [namespaces]
                properties:
                  namespaces:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [name, services, instances]
                      properties: {name: {type: string}, services: {type: integer}, instances: {type: integer}}
  /api/v1/cache:
    delete:
      operationId: FlushCache
      tags: [operations]
      summary: Flush the forwarding cache
      description: Removes cached upstream responses and failures from this node. Other nodes have their own caches.
      security: *for-operators
      parameters:
        - name: name
          in: query
          description: Flush only this name, the names below it and aliases to them. An IP address means its reverse name
          schema: *domain-name
          example: example.com
      responses:
        <<: *operators
        '200':
          description: The responses were removed
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [node, name, flushed]
                properties:
                  node: {type: string}
                  name: {type: string, description: 'The flushed name, or . for all names'}
                  flushed: {type: integer, description: 'Number of cached responses that were removed'}
  /api/v1/webhooks/test:
    post:
      operationId: TestWebhooks
      tags: [operations]
      summary: Send a test message to the webhooks
      description: This node posts one message to each of its webhooks, and does not retry.
      security: *for-operators
      responses:
        <<: *operators
        '200':
          description: The result for each webhook
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [node, webhooks]
                properties:
                  node: {type: string}
                  webhooks:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [origin, delivered]
                      properties:
                        origin: {type: string, description: 'The scheme, host and port of the URL'}
                        delivered: {type: boolean}
                        error: {type: string, description: Why the delivery failed}
  /api/v1/sources:
    get:
      operationId: Sources
      tags: [sources]
      summary: List discovery sources
      security: *for-operators
      responses:
        <<: *operators
        '200':
          description: The state of each source
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [sources]
                properties: {sources: {type: array, items: {$ref: '#/components/schemas/Source'}}}
  /api/v1/sources/ssdp/urns:
    description: Available only with --catalog-ssdp.
    get:
      operationId: SSDPURNs
      tags: [sources]
      summary: List the URNs of the SSDP devices to register
      security: *for-operators
      responses:
        <<: *operators
        '200': &urns
          description: The URNs by tag
          content: {application/json: {schema: {$ref: '#/components/schemas/URNs'}}}
        '404': &no-ssdp {$ref: '#/components/responses/NotFound'}
    put:
      operationId: SetSSDPURNs
      tags: [sources]
      summary: Replace the URN list
      security: *for-operators
      requestBody: &urns-body
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/URNs'}}}
      responses: &urns-responses
        <<: *operators
        '200': *urns
        '404': *no-ssdp
        '409': {$ref: '#/components/responses/Conflict'}
    post:
      operationId: AddSSDPURNs
      tags: [sources]
      summary: Add URNs to the list
      security: *for-operators
      requestBody: *urns-body
      responses: *urns-responses
    delete:
      operationId: ForgetSSDPURNs
      tags: [sources]
      summary: Reset the URN list to the contents of the node's file
      security: *for-operators
      responses: *urns-responses
  /api/v1/sources/ssdp/urns/{urn}:
    description: Available only with --catalog-ssdp.
    delete:
      operationId: RemoveSSDPURN
      tags: [sources]
      summary: Remove one URN
      security: *for-operators
      parameters:
        - {name: urn, in: path, required: true, description: 'The URN', schema: {type: string, minLength: 1}, example: 'urn:schemas-upnp-org:service:api:2.0'}
      responses: *urns-responses
  /api/v1/cluster/members:
    get:
      operationId: ClusterMembers
      tags: [cluster]
      summary: List cluster members
      security: *for-operators
      responses:
        <<: *cluster
        '200':
          description: All members that this node knows
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [members]
                properties: {members: {type: array, items: {$ref: '#/components/schemas/Member'}}}
  /api/v1/cluster/sync:
    get:
      operationId: ClusterSync
      tags: [cluster]
      summary: Get this node's replication state
      security: *for-operators
      responses:
        <<: *cluster
        '200':
          description: Replication progress by origin and by peer
          content: {application/json: {schema: {$ref: '#/components/schemas/Sync'}}}
  /api/v1/cluster/verify:
    post:
      operationId: ClusterVerify
      tags: [cluster]
      summary: Compare this node's data with every other member's
      security: *for-operators
      responses:
        <<: *cluster
        '200':
          description: The result for each member
          content: {application/json: {schema: {$ref: '#/components/schemas/Verification'}}}
  /api/v1/cluster/events:
    get:
      operationId: ClusterEvents
      tags: [cluster]
      summary: Watch membership events
      security: *for-operators
      responses:
        <<: *cluster
        '200': {$ref: '#/components/responses/Stream'}
  /api/v1/cluster/join:
    post:
      operationId: ClusterJoin
      tags: [cluster]
      summary: Join a cluster
      security: *for-operators
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [addresses]
              properties:
                addresses: {type: array, minItems: 1, maxItems: 64, items: {type: string}, description: 'Gossip addresses of existing members, as HOST:PORT'}
            example: {addresses: ['10.0.0.2:7946']}
      responses:
        <<: *cluster
        '200': &joined
          description: 'The number of addresses tried, and those that responded'
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [dialled, joined]
                properties:
                  dialled: {type: integer}
                  joined: {type: array, items: {type: string}}
                  Error: {type: string}
                  detail: {type: string}
        '502': {<<: *joined, description: 'No address responded'}
  /api/v1/cluster/leave:
    post:
      operationId: ClusterLeave
      tags: [cluster]
      summary: Leave the cluster
      description: The node continues to serve as a standalone server.
      security: *for-operators
      responses: &told
        <<: *cluster
        '200':
          description: Success
          content: {application/json: {schema: {type: object, additionalProperties: false}}}
  /api/v1/cluster/complete:
    post:
      operationId: ClusterComplete
      tags: [cluster]
      summary: Declare that this node has all of the cluster's data
      description: >-
        For the first node of a new cluster, or a node whose peers are gone for good. It is rejected while the node is
        still joining, or lacks data that a reachable peer has.
      security: *for-operators
      responses: *told
  /api/v1/cluster/force-leave/{node}:
    post:
      operationId: ClusterForceLeave
      tags: [cluster]
      summary: Remove a failed member
      security: *for-operators
      parameters:
        - {name: node, in: path, required: true, description: 'Member name', schema: {type: string, minLength: 1}}
      responses:
        <<: *told
        '404': {$ref: '#/components/responses/NotFound'}
  /api/v1/cluster/invitations:
    get:
      operationId: Invitations
      tags: [invitations]
      summary: List the open invitations of all nodes
      security: *for-operators
      responses:
        <<: *operators
        '200':
          description: The invitations, without their tokens
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [invitations, unreachable_nodes]
                properties:
                  invitations: {type: array, items: {$ref: '#/components/schemas/Invitation'}}
                  unreachable_nodes: {type: array, items: {type: string}, description: 'The nodes that could not be asked'}
    post:
      operationId: Invite
      tags: [invitations]
      summary: Create an invitation
      security: *for-operators
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                uses: {type: integer, minimum: 1, maximum: 10000, default: 1, description: 'How many machines may join'}
                lifetime_seconds: {type: integer, minimum: 1, maximum: 31536000, default: 3600}
                address: {type: string, description: 'The HOST:PORT at which a joining node reaches this one'}
      responses:
        <<: *operators
        '201':
          description: The invitation, with its token
          content: {application/json: {schema: {$ref: '#/components/schemas/Invitation'}}}
        '409': {$ref: '#/components/responses/NotInviting'}
  /api/v1/cluster/invitations/{id}:
    delete:
      operationId: CancelInvitation
      tags: [invitations]
      summary: Cancel an invitation of any node
      security: *for-operators
      parameters:
        - &invitation {name: id, in: path, required: true, description: 'Invitation ID', schema: {type: string, pattern: '^[0-9a-f]{8}$'}}
      responses:
        <<: *operators
        '200':
          description: The invitation's ID and its node
          content:
            application/json:
              schema: {type: object, required: [id, node], properties: {id: {type: string}, node: {type: string}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/IssuerUnreachable'}
  /api/v1/cluster/invitations/{id}/admitted/{node}:
    delete:
      operationId: ReleaseInvitation
      tags: [invitations]
      summary: Return the use of a node that could not be set up
      description: Send this request to the node that issued the invitation.
      security: *for-operators
      parameters:
        - *invitation
        - {name: node, in: path, required: true, description: 'The name of the admitted node', schema: {type: string, minLength: 1}}
      responses:
        <<: *operators
        '200':
          description: Success
          content: {application/json: {schema: {type: object, additionalProperties: false}}}
        '404': {$ref: '#/components/responses/NotFound'}
  /api/v1/cluster/ca:
    get:
      operationId: ClusterCA
      tags: [invitations]
      summary: Get the certificates in --tls-ca
      security: []
      responses:
        <<: *any
        '200':
          description: The CA bundle
          content: {application/json: {schema: {type: object, required: [pem], properties: {pem: {type: string}}}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/NotInviting'}
  /api/v1/cluster/admissions:
    post:
      operationId: Admit
      tags: [invitations]
      summary: Redeem an invitation
      description: This is the request of regdns join. A secret that is not valid gets 403.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [secret, node, address]
              properties:
                secret: {type: string, description: 'The secret of the invitation, in hexadecimal'}
                node: {type: string, minLength: 1, maxLength: 128, description: 'The name of the new node'}
                address: {type: string, description: 'Its IP address'}
                may_rename: {type: boolean, description: 'Whether the address may be appended to a name that is taken'}
      responses:
        <<: *any
        '200':
          description: The new node's name, the shared settings with their files, the gossip keys and the peers
          content: {application/json: {schema: {type: object, required: [node, settings, files, gossip_keys, peers]}}}
        '409': {$ref: '#/components/responses/NotInviting'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
  /api/v1/cluster/keys:
    get:
      operationId: ClusterKeys
      tags: [cluster]
      summary: List gossip key fingerprints
      security: *for-operators
      responses: &keys
        <<: *cluster
        '200':
          description: 'The key fingerprints; the keys themselves are never returned'
          content: {application/json: {schema: {$ref: '#/components/schemas/Keys'}}}
  /api/v1/cluster/keys/install:
    post:
      operationId: ClusterKeysInstall
      tags: [cluster]
      summary: 'Install a gossip key on this node (rotation step 1)'
      description: Complete each step on every node before the next one, as regdns keys rotate does.
      security: *for-operators
      requestBody: *key
      responses: *keys
  /api/v1/cluster/keys/use:
    post:
      operationId: ClusterKeysUse
      tags: [cluster]
      summary: 'Make a key the primary key on this node (rotation step 2)'
      security: *for-operators
      requestBody: *key
      responses: *keys
  /api/v1/cluster/keys/remove:
    post:
      operationId: ClusterKeysRemove
      tags: [cluster]
      summary: 'Remove a gossip key from this node (rotation step 3)'
      security: *for-operators
      requestBody: *key
      responses: *keys
  /api/v1/cluster/keys/rotate:
    post:
      operationId: ClusterKeysRotate
      tags: [cluster]
      summary: Rotate to the next key derived from the passphrase
      security: *for-operators
      responses:
        <<: *cluster
        '200':
          description: The new key epoch
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [epoch], properties: {epoch: {type: integer}}}
  /api/v1/cluster/preserve:
    get:
      operationId: ClusterPreserves
      tags: [cluster]
      summary: Get the self-preservation setting, which delays expiry when many leases expire together
      security: *for-operators
      responses: &preserve
        <<: *cluster
        '200':
          description: Whether self-preservation is enabled
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: ['on'], properties: {'on': {type: boolean}}}
    put:
      operationId: ClusterPreserve
      tags: [cluster]
      summary: Enable or disable self-preservation
      security: *for-operators
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: ['on'], properties: {'on': {type: boolean}}}
            example: {'on': true}
      responses: *preserve

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: 'A token for one namespace. Required unless --auth is none'
    operators:
      type: http
      scheme: bearer
      description: 'The operator token (--operator-token-file). It acts for the namespace in the X-Regdns-Namespace header, or for the default namespace'
  parameters:
    holder: {name: holder, in: query, description: 'Act only if this client holds the instance, and otherwise return 410', schema: {type: string, pattern: '^[A-Za-z0-9-]{0,64}$'}}
    id: {name: id, in: path, required: true, description: 'Instance ID', schema: {type: string, minLength: 1}, example: i1}
    known: {name: If-None-Match, in: header, description: 'The ETag of an earlier response', schema: {type: string}}
    fields:
      name: fields
      in: query
      description: 'Comma-separated fields to return in addition to id and endpoint'
      schema:
        type: string
        pattern: '^(x-field(,x-field)*)?$'
      example: service_name,status,dns_names
  responses:
    Done: {description: 'Success; the body is empty'}
    DoneWithWarnings: {description: 'Success. The body is empty, or an object whose warnings name the fields that were ignored'}
    NotModified: {description: 'Nothing but heartbeat times has changed since the response with this ETag'}
    Defined:
      description: The definition is stored; the status is 201 if it is new
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [service_name]
            properties: {service_name: {type: string}}
    Drained:
      description: The drain is stored
      content: {application/json: {schema: {$ref: '#/components/schemas/Drain'}}}
    Undrained:
      description: The drain no longer exists
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [was_drained]
            properties: {was_drained: {type: boolean, description: 'Whether the drain existed'}}
    Stream: {description: 'A stream of server-sent events', content: {text/event-stream: {}}}
    HTTPSOnly:
      description: 'The server requires HTTPS (--require-https)'
      headers: {Location: {required: true, description: 'The same URL with the https scheme', schema: {type: string}}}
    Malformed: &error
      description: 'The request is invalid; detail names the field and the expected value'
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    TooSlow: {<<: *error, description: 'The request body timed out'}
    TooLong: {<<: *error, description: 'The request body is too large'}
    Unexpected: {<<: *error, description: 'The Expect header has a value other than 100-continue'}
    HeadTooLong: {<<: *error, description: 'The request headers are too large'}
    ContentType: {<<: *error, description: 'The body is not application/json in UTF-8'}
    Unauthorized: {<<: *error, description: 'The token is missing or invalid'}
    Rejected: {<<: *error, description: 'The Origin (--cors), Host (--allowed-hosts) or X-Regdns-Namespace header is not allowed'}
    OperatorsOnly: {<<: *error, description: 'The route requires the operator token, or the Origin or Host header is not allowed'}
    Full: {<<: *error, description: 'The namespace is full (--namespace-capacity), or the Origin, Host or X-Regdns-Namespace header is not allowed'}
    NotFound: {<<: *error, description: 'The resource does not exist'}
    Conflict: {<<: *error, description: 'The entry is managed by another API or by a source, or was modified concurrently'}
    Taken: {<<: *error, description: 'The request has replace set to false, and another service or endpoint has the ID; detail names it'}
    NoHistory: {<<: *error, description: 'The server runs with --history-size off'}
    NoTraffic: {<<: *error, description: 'The server runs with --traffic-stats off'}
    NoSite: {<<: *error, description: 'The node runs without --site'}
    NoRoomInHistory: {<<: *error, description: 'The history could not hold such an entry'}
    NotUndone: {<<: *error, description: 'Something has changed since, or the entry cannot be undone'}
    NoCluster: {<<: *error, description: 'The node is not in a cluster, or the cluster rejected the request'}
    NotInviting: {<<: *error, description: 'The node lacks a setting or file that invitations need or has too many invitations, or the node name is taken'}
    IssuerUnreachable: {<<: *error, description: 'No reachable node has the invitation, and some node is unreachable'}
    TooManyAttempts: {<<: *error, description: 'The client has presented too many invalid invitations'}
    Gone: {<<: *error, description: 'The instance has expired, was deregistered, or never existed'}
    TooMany:
      <<: *error
      description: The namespace has exceeded its rate limit (--namespace-rate)
      headers: {Retry-After: {required: true, description: 'Seconds to wait before retrying', schema: {type: integer}}}
    Unavailable: {<<: *error, description: 'The server is loading its initial state, stalled or overloaded, or its store is rejecting writes'}
  schemas:
    Error:
      type: object
      description: An error response
      required: [Error, detail]
      properties:
        Error: {type: string, description: 'A summary; the same text as Amalgam8 where Amalgam8 has this error'}
        detail: {type: string, description: 'The specific cause'}
    Names: {type: array, items: {type: string}}
    Update:
      type: object
      description: The request body that replaces an instance
      required: [service_name, endpoint]
      properties: &registered
        service_name: {type: string, minLength: 1, maxLength: 64, description: 'Service name'}
        endpoint:
          type: object
          description: The address of the instance
          required: [type, value]
          properties:
            type: {enum: [tcp, udp, http, https, user]}
            value: {type: string, minLength: 1, maxLength: 128, description: 'HOST:PORT or a URL. Any other text is stored but does not resolve'}
        ttl: {type: [integer, 'null'], minimum: 0, maximum: 4294967295, description: 'The lease in seconds (not the DNS TTL), clamped to --lease-min and --lease-max. 0 or absent selects --lease-default, or no lease if the instance has an active check'}
        status:
          type: [string, 'null']
          pattern: '^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$'
          description: 'UP (the default), STARTING or OUT_OF_SERVICE. Only UP instances resolve'
        tags: &tags {type: [array, 'null'], items: {type: [string, 'null']}, description: 'Tags, which can be used in DNS names and as filters. The whole instance may have 64 KiB'}
        metadata: {description: 'Any JSON value of up to 1,024 bytes'}
        lease:
          anyOf: [{type: [integer, 'null'], minimum: 0, maximum: 4294967295}, {enum: [never, '']}, {type: string, pattern: '^(0|([0-9]{1,4}[smh]){1,3})$'}, {type: [object, array, boolean]}]
          description: 'The lease as seconds or a duration, unless ttl is set. never registers a permanent instance and overrides ttl. Other JSON types are ignored, as in Amalgam8'
        priority: {type: [integer, 'null'], minimum: 0, maximum: 65535, description: 'SRV priority; 0 selects the server default'}
        weight: {type: [integer, 'null'], minimum: 0, maximum: 65535, description: 'SRV weight; 0 is treated as 100'}
        zero_priority: {description: 'true makes a priority of 1 count as exactly 0. A value that is not a Boolean is ignored with a warning'}
        zero_weight: {description: 'true makes a weight of 1 count as exactly 0. A value that is not a Boolean is ignored with a warning'}
        locality: {description: 'REGION/ZONE, or a zone in the region of the node. Any other value is ignored with a warning'}
        text: &text {type: [string, 'null'], maxLength: 1024, description: 'Content of the TXT record'}
        ttl_answer: &ttl-answer {type: [integer, 'null'], minimum: 0, maximum: 2147483647, description: 'DNS TTL in seconds; 0 selects the server default'}
        checks: &checks {type: [array, 'null'], maxItems: 16, items: {$ref: '#/components/schemas/Check'}, description: 'Health checks. The instance resolves only after each has passed'}
      example: {service_name: web, endpoint: {type: http, value: '10.0.0.7:8001'}, ttl: 60}
    ClientReport:
      type: object
      additionalProperties: false
      required: [service_name, registered, exported, clients, truncated, scope, observed_since, nodes, unavailable, warnings]
      properties:
        <<: &coverage
          scope: {type: string, enum: [cluster, node], description: 'With etcd or Redis, a node reports only its own lookups'}
          observed_since: {type: string, format: date-time, description: 'The time since which all nodes have observed, at most a day ago'}
          nodes:
            type: array
            description: The nodes that have reported
            items:
              type: object
              additionalProperties: false
              required: [node, started_at]
              properties:
                node: {type: string}
                started_at: {type: string, format: date-time}
                evicted_at: {type: string, format: date-time, description: 'When it last evicted a client of the service'}
                dropped_at: {type: string, format: date-time, description: 'When it last failed to record a lookup'}
          unavailable:
            type: array
            description: The nodes that could not be asked
            items:
              type: object
              additionalProperties: false
              required: [node, reason]
              properties: {node: {type: string}, reason: {type: string}}
          warnings: {type: array, items: {type: string}, description: 'Why clients may be missing'}
        service_name: {type: string}
        registered: {type: boolean, description: 'Whether the service has instances now'}
        exported: {type: boolean, description: 'Whether other sites may resolve the service. Their lookups are not included'}
        truncated: {type: boolean, description: 'Whether older clients were omitted'}
        clients:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [address, services, rate_per_second, lookups, last_seen, via, watching, shared, hides_clients]
            properties:
              <<: &client-row
                <<: &usage
                  rate_per_second: {type: number, description: 'The average over roughly the last ten minutes'}
                  lookups: {type: integer, description: 'The total, which is an estimate if lookups were dropped'}
                  last_seen: {type: string, format: date-time}
                address: {type: string}
                node: {type: string, description: 'For 127.0.0.1 and ::1, the node on whose machine the client runs'}
                services: {type: array, items: {type: string}, description: 'The services that are registered at the address now'}
              subject: {type: string, description: 'The subject of the token'}
              via: {type: array, items: {type: string, enum: [dns, http]}}
              watching: {type: boolean, description: 'Whether the client has an open watch or blocking query'}
              shared: {type: boolean, description: 'Whether the address has several services'}
              hides_clients: {type: boolean, description: 'Whether the address is probably a resolver or a proxy'}
    TrafficReport:
      type: object
      additionalProperties: false
      required: [names, missing_names, clients, series, scope, observed_since, nodes, unavailable, warnings]
      properties:
        <<: *coverage
        names: {type: array, items: {$ref: '#/components/schemas/TrafficName'}}
        missing_names: {type: array, items: {$ref: '#/components/schemas/TrafficName'}, description: 'Our own names that got NXDOMAIN, without search-list misses'}
        clients:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [address, services, rate_per_second, lookups, last_seen]
            properties: *client-row
        series:
          type: object
          description: The number of lookups in each interval of the last ten minutes, oldest first
          additionalProperties: false
          required: [end, step_seconds, own, missing, search_list_miss, external]
          properties:
            end: {type: string, format: date-time}
            step_seconds: {type: integer}
            own: {type: array, items: {type: integer}}
            missing: {type: array, items: {type: integer}}
            search_list_miss: {type: array, items: {type: integer}}
            external: {type: array, items: {type: integer}, description: 'Forwarded and blocked names, with --traffic-stats all'}
    TrafficName:
      type: object
      additionalProperties: false
      required: [name, kind, rate_per_second, lookups, last_seen]
      properties:
        <<: *usage
        name: {type: string}
        kind: {type: string, enum: [own, missing, search_list_miss, external, blocked]}
        namespace: {type: string, description: 'Absent for a name outside all domains'}
    HistoryPage:
      type: object
      additionalProperties: false
      required: [entries, gaps, unavailable, authors]
      properties:
        entries: {type: array, items: {$ref: '#/components/schemas/HistoryEntry'}, description: 'Newest first'}
        next: {type: string, description: 'The value of before for the next page; absent on the last'}
        gaps: {type: array, items: {type: object}, description: 'The times in which a node may lack changes (node, since, until, reason)'}
        unavailable: {type: array, items: {type: object}, description: 'The nodes whose history is not included (node, reason)'}
        authors: {type: string, enum: [cluster, node], description: 'Whose clients the page can name; with an external store, only those of this node'}
    HistoryEntry:
      type: object
      additionalProperties: false
      required: [id, time, namespace, node, cause, undoable, change_count, changes]
      properties:
        id: {type: string, description: 'Entry ID'}
        time: {type: string, format: date-time, description: 'When the node applied the first change'}
        namespace: {type: string, description: 'The namespace'}
        node: {type: string, description: 'The node that recorded the entry'}
        cause: {type: string, enum: [request, expiry, check, source, server, remote], description: 'server is regdns itself; remote is another node or a direct client of the store'}
        api: {type: string, enum: [http, dashboard, consul, eureka, etcd, dns-update], description: 'The API of a request'}
        subject: {type: string, description: 'The subject of its token, its user or its TSIG key'}
        client: {type: string, description: 'The IP address that it came from'}
        source: {type: string, description: 'The source, if that is the cause'}
        note: {type: string, description: 'The exit status of a crash, the entry that an undo reverted, restore or import'}
        undoable: {type: boolean, description: 'False for check results and discovered instances'}
        change_count: {type: integer, description: 'The number of all its changes, which an undo reverts together'}
        changes: {type: array, items: {$ref: '#/components/schemas/HistoryChange'}, description: 'Up to 100 that match the query'}
    HistoryChange:
      type: object
      additionalProperties: false
      required: [kind, action, events]
      properties:
        kind: {type: string, enum: [instance, drain, policy, record, outage, node], description: 'What changed; outage is a service that was down, and node a Consul node'}
        action: {type: string, enum: [created, updated, deleted], description: 'How it changed'}
        name: {type: string, description: 'A name for people, such as web/web-1'}
        service_name: {type: string, description: 'Service name'}
        instance_id: {type: string, description: 'Instance ID'}
        events: {type: array, items: {type: object}, description: 'Descriptions for people (type, detail, context)'}
        before: {type: object, description: 'The main fields before the change. Metadata is JSON text, checks are only named, and values above 2 KiB are omitted or shortened'}
        after: {type: object, description: 'The same after the change'}
    UndoResult:
      type: object
      additionalProperties: false
      required: [dry_run, changes, warnings]
      properties:
        dry_run: {type: boolean, description: 'Whether this is only a preview'}
        changes: {type: array, items: {type: object}, description: 'Each has a kind, a name, an action (restore, revert, delete), a status (ok, unchanged, conflict, failed) and possibly a reason'}
        warnings: {type: array, items: {type: string}, description: 'Set if the history may lack a part of the entry, or if the registry has no room for all of it'}
        history_id: {type: string, description: 'The entry of the undo itself, if it changed anything'}
    DownService:
      type: object
      description: A service without a healthy instance
      additionalProperties: false
      required: [service_name, cause, reason, instance_id, endpoint]
      properties:
        service_name: {type: string}
        cause: {type: string, enum: [expired, check, crashed, lost, unhealthy], description: 'How it lost its last instance, or unhealthy if it still has instances'}
        reason: {type: string, description: 'The cause in words'}
        since: {type: string, description: 'RFC 3339 time, if it is known'}
        instance_id: {type: string, description: 'The instance that failed last'}
        endpoint: {type: string, description: 'The endpoint of that instance'}
    Patch:
      type: object
      description: The fields to change. null restores the default
      additionalProperties: false
      minProperties: 1
      properties:
        weight: &exact-weight {type: [integer, 'null'], minimum: 0, maximum: 65535, description: 'SRV weight; 0 means 0'}
        priority: &exact-priority {type: [integer, 'null'], minimum: 0, maximum: 65535, description: 'SRV priority; 0 means 0'}
        tags: {type: [array, 'null'], items: {type: [string, 'null']}, description: 'Replaces all tags'}
        locality: &locality {type: [string, 'null'], pattern: '^([A-Za-z0-9._-]{1,63}/)?[A-Za-z0-9._-]{0,63}$', description: 'REGION/ZONE, or a zone in the region of the node'}
        ttl_answer: {type: [integer, 'null'], minimum: 0, maximum: 2147483647, description: 'DNS TTL in seconds; 0 selects the default'}
      example: {weight: 0}
    Registration:
      type: object
      description: The request body that registers an instance
      required: [service_name, endpoint]
      properties:
        <<: *registered
        instance_id: &instance-id {type: [string, 'null'], maxLength: 255, description: 'Instance ID; derived from the service name and endpoint if absent'}
        holder: {type: [string, 'null'], pattern: '^[A-Za-z0-9-]{0,64}$', description: 'A unique name of the client, which it repeats in heartbeats and when it deregisters'}
        replace: {type: [boolean, 'null'], description: 'Whether to replace an instance that has this ID and another service or endpoint. The default is true'}
      example:
        service_name: web
        instance_id: i1
        endpoint: {type: http, value: '10.0.0.7:8000'}
        tags: [v1]
        ttl: 60
    Registered:
      type: object
      description: The result of a registration
      additionalProperties: false
      required: [id, links]
      properties:
        id: {type: string}
        ttl: {type: integer, description: 'The lease in seconds; absent for a permanent instance'}
        links:
          type: object
          additionalProperties: false
          required: [self, heartbeat]
          properties: {self: {type: string}, heartbeat: {type: string}}
        dns: {type: boolean, description: 'Whether the instance resolves; present only if it does not resolve under its service name'}
        dns_reason: {type: string, description: 'Why the instance does not resolve'}
        dns_names: {$ref: '#/components/schemas/Names'}
        health: {$ref: '#/components/schemas/Health'}
        locality: {type: string}
        holders: {type: array, items: {type: string}, description: 'All holders of the instance; present only if the request names one'}
        warnings: {type: array, items: {type: string}, description: 'The unknown, invalid or conflicting fields of the request, which were ignored, and an endpoint that clients cannot reach'}
        replaced:
          type: object
          description: The instance of another service that had the ID
          additionalProperties: false
          required: [service_name, endpoint]
          properties: {service_name: {type: string}, endpoint: {type: string}}
    Instance:
      type: object
      description: A registered instance
      additionalProperties: false
      required: [id, endpoint]
      properties:
        id: {type: string}
        service_name: {type: string}
        endpoint:
          type: object
          additionalProperties: false
          required: [type, value]
          properties: {type: {type: string}, value: {type: string}}
        ttl: {type: integer, description: 'The lease in seconds; absent for a permanent instance'}
        status: {type: string, description: "The effective status: the owner's, or DOWN if a check is critical, or OUT_OF_SERVICE if the instance is drained"}
        owner_status: {type: string, description: 'The status that the owner set; by default present only while health overrides it'}
        metadata: {}
        last_heartbeat: {type: string, description: 'RFC 3339 time; 0001-01-01T00:00:00Z for an instance without heartbeats'}
        tags: {type: array, items: {type: string}}
        priority: {type: integer}
        weight: {type: integer}
        zero_priority: {type: boolean, description: 'Present if the priority is exactly 0. priority is then 1'}
        zero_weight: {type: boolean, description: 'Present if the weight is exactly 0. weight is then 1'}
        locality: {type: string, description: 'The locality that the instance states, also through its metadata. It comes with dns too'}
        dns_locality: {type: string, description: 'Present with dns if a network or a node supplies or completes the locality'}
        text: {type: string}
        ttl_answer: {type: integer}
        key: {type: string, description: 'The key of the instance in the etcd API'}
        source: {type: string, description: 'The API or source that registered the instance; returned only if requested in fields'}
        managed_by: &managed-by {type: string, description: 'Present if regdns apply owns the entry: the name from --managed-by, or empty without one'}
        dns: {type: boolean, description: 'Whether the instance resolves'}
        standby: {type: boolean, description: 'Present with dns while failover or site failover omits the instance from the responses for its service'}
        share: {type: number, description: 'Present with dns under a routing policy: the fraction of the A or AAAA responses for its service that have the instance first'}
        dns_reason: {type: string, description: 'Why the instance does not resolve'}
        dns_names: {$ref: '#/components/schemas/Names'}
        checks: {type: array, items: {$ref: '#/components/schemas/Check'}, description: 'The check definitions. Header values of checks from a source are redacted'}
        health: {$ref: '#/components/schemas/Health'}
    Check:
      type: object
      description: 'A health check. Field names are case-sensitive, and a field that does not apply to the type is rejected'
      additionalProperties: false
      required: [type]
      properties:
        type: {enum: [http, https, tcp, grpc, ttl], description: 'The protocol of the probe, or ttl for a check that the instance reports itself'}
        id: {type: [string, 'null'], minLength: 1, maxLength: 128, description: 'Unique within the instance. The default is the type: http, then http-2'}
        host: {type: [string, 'null'], minLength: 1, maxLength: 253, description: "The host to probe. The default is the instance's; others need --check-targets"}
        port: {type: [integer, 'null'], minimum: 1, maximum: 65535, description: "The port to probe. The default is the instance's"}
        interval: {type: [string, 'null'], description: 'Time between probes, from 100ms to 24h. The default is 10s'}
        timeout: {type: [string, 'null'], description: 'Up to 30s. The default is half the interval, from 500ms to 5s, and at most the interval'}
        rise: {type: [integer, 'null'], minimum: 1, maximum: 1000, description: 'Consecutive successes that end the critical state. The default is 1'}
        fall: {type: [integer, 'null'], minimum: 1, maximum: 1000, description: 'Consecutive failures that begin the critical state. The default is 2'}
        path: {type: [string, 'null'], pattern: '^/', maxLength: 2048, description: 'HTTP path and query. The default is /'}
        method: {type: [string, 'null'], description: 'HTTP method. The default is GET'}
        headers: {type: [object, 'null'], additionalProperties: {type: [string, array], items: {type: string}}, description: 'HTTP request headers'}
        body: {type: [string, 'null'], description: 'HTTP request body'}
        expected_status: {type: [integer, string, array, 'null'], description: 'The HTTP statuses that pass: a status, a range such as "200-399", or a list of those. By default 2xx passes and 429 is a warning'}
        follow_redirects: {type: [boolean, 'null'], description: 'Whether to follow redirects to the same host. The default is true'}
        service: {type: [string, 'null'], maxLength: 512, description: 'The gRPC service to check. The default is the whole server'}
        tls: {type: [boolean, 'null'], description: 'Whether a gRPC probe uses TLS'}
        tls_server_name: {type: [string, 'null'], minLength: 1, maxLength: 253, description: 'The name to send and verify in TLS'}
        tls_skip_verify: {type: [boolean, 'null'], description: 'Whether to accept any certificate'}
        ttl: {type: [string, 'null'], description: 'How long the report of a TTL check is valid, from 1s to 24h. Required for that type'}
      example: {type: http, path: /healthz, interval: 2s}
    Health:
      type: object
      description: >-
        The health of an instance. Lists omit it for an instance that has no checks and is not drained, unless it is
        requested in fields
      additionalProperties: false
      required: [state, reason, checks]
      properties:
        state: {enum: [passing, warning, critical, maintenance], description: 'maintenance while drained, otherwise the worst state of the checks'}
        reason: {type: string, description: 'Why the state is not passing'}
        checks: {type: array, items: {$ref: '#/components/schemas/CheckResult'}}
        since: {type: string, description: 'RFC 3339 time when the state began'}
        node: {type: string, description: 'The node that runs the checks'}
        home: {type: string, description: 'The node that received the registration; present while the checks run on another one'}
        move_reason: {type: string, description: 'Why the checks last moved; present only with home'}
        drain:
          type: object
          description: The drain that applies to the instance
          additionalProperties: false
          required: [reason]
          properties:
            reason: {type: string}
            since: {type: string, description: 'RFC 3339 time'}
            host: {type: string, description: 'Present if the whole host is drained'}
    CheckResult:
      type: object
      description: The state of a check as of its last transition
      additionalProperties: false
      required: [id, type, state, output]
      properties:
        id: {type: string}
        type: {type: string}
        state: {enum: [passing, warning, critical, maintenance]}
        output: {type: string, description: 'The output of the probe or report that caused the transition'}
        since: {type: string, description: 'RFC 3339 time of the transition'}
        pending: {type: boolean, description: 'Present while the check has never passed'}
    CheckReport:
      type: [object, 'null']
      description: The report of a TTL check
      properties:
        state: {type: [string, 'null'], pattern: '^(passing|warning|critical)$', description: 'passing (the default), warning or critical. If it is absent, a status field with one of these values is used'}
        output: {type: [string, 'null'], description: 'Text to show with the state. Long output is truncated'}
      example: {state: warning, output: 'disk is 90% full'}
    DrainRequest:
      type: [object, 'null']
      description: The request body that drains an instance or a host
      properties:
        reason: {type: [string, 'null'], maxLength: 1024, description: 'Shown as the reason of the maintenance state'}
      example: {reason: kernel upgrade}
    Drain:
      type: object
      description: The drain of an instance or a host
      additionalProperties: false
      required: [reason]
      properties:
        instance: {type: string, description: 'The ID of the drained instance'}
        host: {type: string, description: 'The drained host'}
        reason: {type: string}
        since: {type: string, description: 'RFC 3339 time'}
        cache_seconds: {type: integer, description: 'How much longer DNS caches may hold the drained addresses; absent in the list of drains'}
    Policy:
      type: object
      description: 'A routing policy. Responses omit the options that are off. Field names are case-sensitive'
      additionalProperties: false
      properties:
        service: {type: [string, 'null'], description: 'The service name in lower case. In a request it is optional and must match the path'}
        site_failover: &site-failover
          type: [array, 'null']
          maxItems: 16
          items: {type: string, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$', not: {enum: [any, 'off']}}
          description: 'The sites to try, in order, for a name that has no healthy local instance or is failing open. Only for the default namespace'
        fail_open: &fail-open {type: [integer, 'null'], minimum: 1, maximum: 100, description: 'Ignore failed checks while fewer than this percentage of the instances are healthy'}
        failover: &failover {type: [boolean, 'null'], description: 'Return only the best priority that has a healthy instance'}
        prefer_local: &prefer-local {type: [boolean, 'null'], description: 'Return the instances in the zone of the client, else in its region, else all'}
        min_local: &min-local {type: [integer, 'null'], minimum: 1, maximum: 100, description: 'Look beyond a zone or region while fewer than this percentage of its instances are healthy'}
        weighted: &weighted {type: [boolean, 'null'], description: 'Order A and AAAA records by weight'}
        max_answers: &max-answers {type: [integer, 'null'], minimum: 1, maximum: 1000, description: 'The most addresses in a response'}
        managed_by: {<<: *managed-by, readOnly: true}
        failover_site: {type: string, readOnly: true, description: 'With explain=true, the site that the service has failed over to on this node'}
        warnings: {type: array, items: {type: string}, readOnly: true, description: 'With explain=true, why the policy cannot work on this node'}
      example: {weighted: true, max_answers: 2}
    CatalogFile:
      type: object
      description: The instances and routing policies in a YAML or JSON file for regdns apply
      additionalProperties: false
      properties:
        instances: &catalog-instances {type: [array, 'null'], items: {$ref: '#/components/schemas/CatalogInstance'}, description: 'Permanent instances. No two may have the same ID'}
        policies: &catalog-policies {type: [array, 'null'], items: {$ref: '#/components/schemas/CatalogPolicy'}, description: 'Routing policies, at most one for each service'}
      anyOf: [{required: [instances]}, {required: [policies]}]
    CatalogInstance:
      type: object
      description: A permanent instance in a catalog file
      additionalProperties: false
      required: [service_name, endpoint]
      properties:
        service_name: {type: string, minLength: 1, maxLength: 64, description: 'Service name'}
        endpoint:
          description: 'The address of the instance. A string is HOST:PORT, which has the type tcp, or an http or https URL'
          anyOf:
            - &address
              type: string
              maxLength: 128
              pattern: '^([A-Za-z-][A-Za-z0-9+.-]*://[\s\S]+|([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(:[0-9]+)?|[0-9A-Fa-f.]*:[0-9A-Fa-f.]*:[0-9A-Fa-f:.]*)$'
              description: 'HOST:PORT, a host or a URL'
            - $ref: '#/components/schemas/CatalogEndpoint'
        instance_id: *instance-id
        status:
          type: [string, 'null']
          pattern: '^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee]|[Dd][Oo][Ww][Nn])?$'
          examples: [UP, STARTING, OUT_OF_SERVICE, DOWN]
          description: 'UP (the default), STARTING, OUT_OF_SERVICE or DOWN. Only UP instances resolve'
        tags: {<<: *tags, items: {type: string}}
        metadata: {description: 'Any JSON value of at most 1,024 bytes'}
        priority: *exact-priority
        weight: *exact-weight
        locality: *locality
        text: *text
        ttl_answer: *ttl-answer
        checks: *checks
        lease: {type: [string, 'null'], pattern: '^never$', examples: [never], description: 'Only never is allowed, because the instance is always permanent'}
    CatalogEndpoint:
      type: object
      description: An endpoint with an explicit type
      additionalProperties: false
      required: [value]
      properties:
        type: {type: [string, 'null'], examples: [tcp, udp, http, https, user], description: 'tcp (the default), udp, http, https, user or any other word'}
        value: {type: string, minLength: 1, maxLength: 128, description: 'HOST:PORT, a host or a URL. With the type user, any text'}
      anyOf:
        - properties: {value: *address}
        - {required: [type], properties: {type: {const: user}}}
    CatalogPolicy:
      type: object
      description: The routing policy of a service in a catalog file
      additionalProperties: false
      required: [service]
      properties:
        service: {type: string, minLength: 1, maxLength: 128, description: 'Service name, in any case'}
        site_failover: *site-failover
        fail_open: *fail-open
        failover: *failover
        prefer_local: *prefer-local
        min_local: *min-local
        weighted: *weighted
        max_answers: *max-answers
    ApplyRequest:
      type: object
      description: A batch of the entries of catalog files, and of the entries to delete
      additionalProperties: false
      properties:
        instances: {<<: *catalog-instances, maxItems: 256}
        policies: {<<: *catalog-policies, maxItems: 256}
        prune:
          type: [object, 'null']
          description: 'The entries to delete, if managed_by owns them'
          additionalProperties: false
          properties:
            instances: {type: [array, 'null'], maxItems: 256, items: {type: [string, 'null']}, description: 'Instance IDs'}
            policies: {type: [array, 'null'], maxItems: 256, items: {type: [string, 'null']}, description: 'Service names'}
      example:
        instances: [{service_name: db, endpoint: '10.0.0.1:5432', priority: 10}]
        policies: [{service: db, failover: true}]
    ApplyRoom:
      type: object
      description: >-
        In a dry run, what the items would add to the namespace (needed_room), and how much of that is free if it has a
        limit (room). The client compares them, because one run can have several requests
      additionalProperties: false
      properties:
        instances: {type: integer}
        policies: {type: integer}
        bytes: {type: integer, description: 'An estimate'}
    ApplyResult:
      type: object
      description: What happened to one item of the request or, in a dry run, what would happen
      additionalProperties: false
      required: [action]
      properties:
        action: {enum: [create, change, delete, unchanged, refused], description: 'The outcome'}
        reason: {type: string, description: 'Why the item was refused'}
        warnings: {type: array, items: {type: string}, description: 'In a dry run, the effects that the fields do not show'}
        fields:
          type: array
          description: 'The fields that differ; present only for change. Header values and bodies of checks are never included'
          items:
            type: object
            additionalProperties: false
            required: [name, before, after]
            properties:
              name: {type: string, description: 'The field, such as weight or checks.tcp.interval'}
              before: {description: 'The value in the registry; null if it is not set'}
              after: {description: 'The value in the request; null if it is not set'}
    DynamicRecord:
      type: object
      description: 'A DNS record from a dynamic update'
      additionalProperties: false
      required: [name, type, ttl, data, key_name, updated_at]
      properties:
        name: {type: string, description: 'The owner name in lower case, with a final dot'}
        type: {type: string, description: "The record type, such as A, MX or TXT"}
        ttl: {type: integer, minimum: 0, maximum: 2147483647, description: 'The TTL in seconds'}
        data: {type: string, description: 'The record data as in a zone file'}
        key_name: {type: string, description: 'The TSIG key that signed the update'}
        updated_at: {type: string, format: date-time, description: 'The time of the update'}
      example: {name: laptop.skydns.local., type: A, ttl: 300, data: 10.0.0.7, key_name: dhcp, updated_at: '2026-01-02T03:04:05Z'}
    Definition:
      type: object
      description: 'A service definition. It may contain any additional fields'
      properties:
        content_hash: {type: [string, 'null']}
        docker_hash: {type: [string, 'null'], description: 'Container image reference'}
        requirements:
          type: [object, 'null']
          properties:
            cpu: {type: [number, 'null']}
            memory: {type: [number, 'null']}
            network:
              type: [object, 'null']
              properties:
                soft: &latency
                  type: [object, 'null']
                  properties: {rtt: {type: [number, 'null'], description: 'Round-trip time in milliseconds'}}
                hard: *latency
      example: {content_hash: Qm1, docker_hash: 'team/web@sha256:1f', requirements: {network: {soft: {rtt: 20}}, cpu: 2}}
    Record:
      type: object
      description: 'A DNS record, with its data in zone file format'
      additionalProperties: false
      required: [name, type, ttl, data]
      properties: {name: {type: string}, type: {type: string}, ttl: {type: integer}, data: {type: string}}
    Answer:
      type: object
      description: A DNS response with an explanation
      additionalProperties: false
      required: [name, type, rcode, authoritative, truncated, source, answers, authority, additional, why]
      properties:
        name: {type: string, description: 'The queried name, with a trailing dot'}
        type: {type: string}
        rcode: {type: string, description: 'NOERROR, NXDOMAIN, REFUSED, SERVFAIL, …'}
        authoritative: {type: boolean}
        truncated: {type: boolean, description: 'Whether some records were omitted'}
        source:
          enum: [registry, zone, hosts, blocklist, kubernetes, forward, cache, local, none]
          description: >-
            Origin of the response: registered instances (registry), a zone file (zone), a hosts file (hosts),
            a blocklist (blocklist), Kubernetes cluster DNS (kubernetes),
            an upstream server (forward), the forwarding cache (cache), a built-in name (local), or none if the query was
            refused or failed
        answers: {type: array, items: {$ref: '#/components/schemas/Record'}}
        authority: {type: array, items: {$ref: '#/components/schemas/Record'}}
        additional: {type: array, items: {$ref: '#/components/schemas/Record'}}
        why: {type: array, items: {$ref: '#/components/schemas/Reason'}}
        service_dns_name: {type: string, description: 'If there is no answer and the queried name is a service, or a tag or instance of one, that name with the domain'}
        endpoints:
          type: array
          items: {$ref: '#/components/schemas/AnswerEndpoint'}
          description: >-
            For an SRV query in a served domain, the addresses of up to 4,096 instances that the response is
            drawn from, before max_answers limits it. Absent if the query failed, or the name is another namespace's
      example:
        name: web.skydns.local.
        type: A
        rcode: NOERROR
        authoritative: true
        truncated: false
        source: registry
        answers: [{name: web.skydns.local., type: A, ttl: 60, data: 10.0.0.7}]
        authority: []
        additional: []
        why:
          - {what: domain, text: 'web.skydns.local is in the domain skydns.local, which is served from the registry.'}
          - {what: instance, text: 'web/i1 matches as an instance of the service; its TTL of 60 s is the time left on its lease.', key: /skydns/local/skydns/web/i1, id: i1, service: web}
    AnswerEndpoint:
      type: object
      description: An address that a proxy can send requests to
      additionalProperties: false
      required: [address, priority, weight]
      properties:
        address: {type: string, description: 'IP:PORT, or only the IP address if the instance has no port. An IPv6 address is in brackets'}
        priority: {type: integer}
        weight: {type: integer, description: 'The weight as registered. The addresses of a host name share it'}
    Reason:
      type: object
      description: One step of the explanation
      additionalProperties: false
      required: [what, text]
      properties:
        what:
          enum: [domain, name, instance, left_out, health, policy, record, alias, part, ttl, forward, access, nothing]
          description: >-
            The topic: the domain or zone (domain), the meaning of the name (name), an included instance (instance), an
            omitted instance (left_out), an instance's health, checks or drain (health), the routing policy (policy),
            zone file or dynamic records (record), a CNAME (alias), a subset of a large result (part), the
            TTL (ttl), upstream servers (forward), access rules (access), or why there are no records (nothing)
        text: {type: string, description: 'A human-readable explanation'}
        key: {type: string, description: 'Key of the instance concerned'}
        id: {type: string}
        service: {type: string}
    Uptime:
      type: object
      additionalProperties: false
      required: [UPTIME]
      properties:
        UPTIME:
          type: object
          additionalProperties: false
          required: [healthy, properties]
          properties:
            healthy: {type: boolean}
            properties:
              type: object
              additionalProperties: false
              required: [uptime, load_1m, load_5m, load_15m, build_version, build_revision, build_date, build_goversion]
              properties:
                uptime: {type: string, description: 'A duration such as 1h2m3s'}
                load_1m: {type: number}
                load_5m: {type: number}
                load_15m: {type: number}
                build_version: {type: string}
                build_revision: {type: string}
                build_date: {type: string}
                build_goversion: {type: string, description: 'The Swift compiler version'}
    Readiness:
      type: object
      additionalProperties: false
      required: [ready, reasons]
      properties:
        ready: {type: boolean}
        reasons: {type: array, items: {type: string}, description: 'Why the server is not ready'}
        degraded: {type: array, items: {type: string}, description: 'Problems that do not affect readiness'}
    Status:
      type: object
      additionalProperties: false
      required: [node, version, ready, not_ready, uptime_seconds, revision, facts, counts, figures, degraded, warnings, upstreams]
      properties:
        node: {type: string}
        version: {type: string}
        ready: {type: boolean}
        not_ready: {type: array, items: {type: string}}
        uptime_seconds: {type: integer}
        revision: {type: integer}
        facts: {type: object, additionalProperties: {type: string}}
        counts: {type: object, additionalProperties: {type: integer}, description: 'Numbers of services, instances, leases and other entries'}
        figures: {type: object, additionalProperties: {type: [number, 'null']}, description: 'Other metrics, such as queries per second and the number of members'}
        degraded:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [what, why]
            properties:
              what: {type: string}
              why: {type: string}
              code: {type: string, description: 'A stable identifier of some problems, such as checks_moved'}
        warnings: {type: array, items: {type: string}, description: 'Settings that are risky or have no effect'}
        upstreams: {type: array, items: {$ref: '#/components/schemas/Upstream'}}
        peer_sites: {type: array, items: {$ref: '#/components/schemas/PeerSite'}}
        expiring_credentials: {type: array, items: {$ref: '#/components/schemas/ExpiringCredential'}}
    ExpiringCredential:
      type: object
      description: A certificate or a token that expires soon or has expired. The status has up to 20 of each kind
      additionalProperties: false
      required: [kind, expires, short_lived, message]
      properties:
        kind: {enum: [certificate, ca, site_token, client_token]}
        expires: {type: string, description: RFC 3339 time}
        short_lived: {type: boolean, description: 'True for a token that is expected to be replaced routinely, and raises no alert'}
        message: {type: string}
    PeerSite:
      type: object
      description: A site that this node follows
      additionalProperties: false
      required: [site, state, instances, failed_over]
      properties:
        site: {type: string}
        state: {enum: [connecting, connected, degraded, stale, expired]}
        url: {type: string, description: 'The node that is being followed'}
        lag_ms: {type: integer, description: 'Time since the site last confirmed the copy; absent without a copy'}
        instances: {type: integer}
        failed_over: {type: array, items: {type: string}, description: 'The services whose names resolve to this site'}
        problem: {type: string}
    Upstream:
      type: object
      description: A DNS server that this node forwards queries to
      additionalProperties: false
      required: [address, zones, state, queries, errors]
      properties:
        address: {type: string}
        zones: {type: array, items: {type: string}, description: 'The domains that are forwarded to it; . stands for all other external names'}
        state: {enum: [healthy, unresponsive, refusing, failing, looping], description: 'looping if it forwards queries back to this node'}
        latency_ms: {type: number, description: 'Smoothed response time; absent before the first response'}
        queries: {type: integer}
        errors: {type: object, additionalProperties: {type: integer}, description: 'Failed queries by kind'}
        last_error: {type: string}
    Source:
      type: object
      description: A source that regdns discovers services from
      additionalProperties: false
      required: [source, place, state, writer, things, registrations, entries, complaints, counts]
      properties:
        source: {type: string}
        place: {type: string}
        state: {enum: [connecting, connected, lost]}
        problem: {type: string}
        writer: {type: boolean, description: 'Whether this node writes the instances of this source to the registry'}
        last_list: {type: string}
        things: {type: integer, description: 'Number of objects in the source, such as files or containers'}
        registrations: {type: integer}
        entries: {type: integer}
        complaints: {type: array, items: {type: string}}
        counts: {type: object, additionalProperties: {type: integer}}
    Invitation:
      type: object
      additionalProperties: false
      required: [id, node, expires, uses_left, admitted]
      properties:
        id: {type: string, description: 'Names the invitation in lists and in the log. It is not secret'}
        node: {type: string, description: 'The node that issued it'}
        expires: {type: string, format: date-time}
        uses_left: {type: integer}
        admitted:
          type: array
          description: The latest 100 nodes that have used it
          items: {type: object, required: [node, address], properties: {node: {type: string}, address: {type: string}}}
        token: {type: string, description: 'The argument of regdns join. Only in the response that creates the invitation'}
        address: {type: string, description: 'The HOST:PORT in the token. Only in that response'}
        warnings: {type: array, items: {type: string}, description: 'Only in that response'}
    Revocation:
      type: object
      description: A revoked token or, without token_sha256, the tokens of a subject
      additionalProperties: false
      required: [namespace, revoked]
      anyOf:
        - required: [token_sha256]
        - {required: [subject], properties: {subject: {minLength: 1}}, not: {required: [expires]}}
      properties:
        namespace: {type: string, minLength: 1, description: 'The namespace of the tokens'}
        subject: {type: string, description: 'The sub claim'}
        token_sha256: {type: string, pattern: '^[0-9a-f]{64}$', description: 'The SHA-256 of the token up to its last dot'}
        revoked: {type: string, format: date-time, description: "When it was revoked. A subject's later tokens are valid"}
        expires: {type: string, format: date-time, description: 'When the token expires'}
    URNs:
      type: object
      description: The URNs of the SSDP devices to register, in the format of RackHD's registry.json
      required: [ssdp]
      properties:
        ssdp:
          type: object
          required: [tags]
          properties:
            tags:
              type: object
              description: URNs by tag; each URN belongs to one tag
              propertyNames: {pattern: '^[^\x00-\x20\x7f]{1,64}$'}
              additionalProperties: {type: array, items: {type: string, pattern: '^[^\x00-\x20\x7f]{1,255}$'}}
      example: {ssdp: {tags: {RackHD: ['urn:schemas-upnp-org:service:api:2.0']}}}
    Member:
      type: object
      additionalProperties: false
      required: [name, address, state, role, version, ready, rtt_ms, since, incarnation, self, metadata]
      properties:
        name: {type: string}
        address: {type: string}
        state: {enum: [alive, suspect, dead, left]}
        role: {type: string}
        version: {type: string}
        ready: {type: [boolean, 'null']}
        rtt_ms: {type: [number, 'null']}
        since: {type: string, description: 'RFC 3339 time of the last state change'}
        incarnation: {type: integer}
        self: {type: boolean}
        metadata: {type: object, additionalProperties: {type: string}}
        metadata_hex: {type: string}
        differing_settings:
          type: array
          items: {type: string}
          description: The settings that must match, but differ from those of the node that responds. Omitted if none do
    Sync:
      type: object
      additionalProperties: false
      required: [phase, origin, context_hash, entries_hash, origins, peers, queues]
      properties:
        phase: {type: string}
        origin: {type: string}
        context_hash: {type: string}
        entries_hash: {type: string}
        origins:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [origin, head, floor, gaps, hash]
            properties: {origin: {type: string}, head: {type: integer}, floor: {type: integer}, gaps: {type: integer}, hash: {type: string}}
        peers:
          type: array
          items: {type: object, additionalProperties: false, required: [name, agreed], properties: {name: {type: string}, agreed: {type: [string, 'null']}}}
        queues: {type: object, additionalProperties: {type: integer}}
    Verification:
      type: object
      additionalProperties: false
      required: [equal, context_hash, entries_hash, members]
      properties:
        equal: {type: boolean}
        context_hash: {type: string}
        entries_hash: {type: string}
        members:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [name, verdict]
            properties:
              name: {type: string}
              verdict: {enum: [equal, behind, diverged, silent]}
              context_hash: {type: string}
              entries_hash: {type: string}
    Keys:
      type: object
      additionalProperties: false
      required: [encrypted, epoch, kept, keys]
      properties:
        encrypted: {type: boolean}
        epoch: {type: integer, description: 'Index of the current key derived from the passphrase'}
        kept: {type: boolean, description: 'Whether the keys are persisted across a restart'}
        warning: {type: string}
        absent_members:
          type: array
          items: {type: string}
          description: 'Members that failed or left in the last 7 days, and so miss a change of the keys'
        keys:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [kind, fingerprint, primary]
            properties: {kind: {enum: [key, passphrase]}, fingerprint: {type: string}, primary: {type: boolean}}
    GossipKey:
      type: object
      required: [key]
      properties: {key: {type: string, description: '16, 24 or 32 bytes in base64', pattern: '^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)$'}}
      example: {key: MDEyMzQ1Njc4OWFiY2RlZg==}
