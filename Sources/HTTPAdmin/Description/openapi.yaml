# The description of the native API. scripts/describe-api.py writes it into the binary and into docs/reference/http-api-routes.md.
# What begins with x- is shared here, and is in neither.
openapi: 3.1.0
info:
  title: regdns
  version: v1
  summary: Registry of services that the DNS answers from.
  description: >-
    Register services, keep them alive by heartbeats, find them, and see what the DNS answers. The API is that of
    Amalgam8's registry with additions. Bodies are JSON in UTF-8; bounds of texts count octets. Names of members are read
    in any letter case, null is as if a member was not there, and unknown members are ignored.
  license: {name: See the repository}
servers:
  - {url: /, description: 'The port of --http'}
tags:
  - {name: instances, description: 'Register, keep alive, find and delete instances of services'}
  - {name: services, description: 'What runs under which name'}
  - {name: lookup, description: 'What the DNS answers and why'}
  - {name: definitions, description: 'What a service is beside where it runs'}
  - {name: transfer, description: 'Export and import everything in a namespace'}
  - {name: operations, description: 'Whether the server is alive, ready and well'}
  - {name: sources, description: 'Services that do not register themselves'}
  - {name: cluster, description: 'Members, keys and data of the cluster; without --gossip each call answers 409'}
security:
  - {}
  - token: []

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
        Without any filter but fields, instances that are STARTING or OUT_OF_SERVICE are left out.
      parameters:
        - {name: id, in: query, description: 'Only the one with this id', schema: {type: string}}
        - {name: service_name, in: query, description: 'Only those of this service', schema: {type: string}, example: web}
        - {name: status, in: query, description: 'Only those with this status; ALL for every one', schema: {type: string}, example: ALL}
        - {name: tags, in: query, description: 'Only those with all of these tags, separated by commas', schema: {type: string}, example: v1}
        - $ref: '#/components/parameters/fields'
      responses:
        <<: *tenant
        '200':
          description: The instances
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
        What was registered under the id before is replaced. Without instance_id the id is made from service and endpoint.
      requestBody: *registration
      responses:
        <<: *tenant
        '201':
          description: It is registered, and the DNS answers it
          headers: {Location: {description: 'Where the instance is', schema: {type: string}}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Registered'}}}
          links:
            renew: {operationId: Renew, parameters: {id: '$response.body#/id'}}
            get: {operationId: GetInstance, parameters: {id: '$response.body#/id'}}
            deregister: {operationId: Deregister, parameters: {id: '$response.body#/id'}}
        '403': {$ref: '#/components/responses/Full'}
        '409': {$ref: '#/components/responses/Conflict'}
  /api/v1/instances/{id}:
    parameters: *id
    get:
      operationId: GetInstance
      tags: [instances]
      summary: Show an instance
      parameters:
        - $ref: '#/components/parameters/fields'
      responses:
        <<: *tenant
        '200':
          description: The instance
          content: {application/json: {schema: {$ref: '#/components/schemas/Instance'}}}
        '404': {$ref: '#/components/responses/NotFound'}
    put:
      operationId: Update
      tags: [instances]
      summary: Replace an instance
      description: An instance_id in the body must be that of the path.
      requestBody: *update
      responses:
        <<: *tenant
        '200':
          description: It is replaced, and its lease begins anew
          content: {application/json: {schema: {$ref: '#/components/schemas/Registered'}}}
        '403': {$ref: '#/components/responses/Full'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
    delete:
      operationId: Deregister
      tags: [instances]
      summary: Deregister an instance
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Done'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
  /api/v1/instances/{id}/heartbeat:
    parameters: *id
    put:
      operationId: Renew
      tags: [instances]
      summary: Renew the lease of an instance
      description: After 410 the instance has to be registered again.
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
        For agents that keep many instances alive. Ids that no instance has are in the answer, and the others are renewed
        all the same; after 503 all can be sent again.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [ids]
              properties:
                ids: {type: array, maxItems: 1000, items: {type: [string, 'null']}, description: 'Of the instances'}
            example: {ids: [web-1, web-2]}
      responses:
        <<: *tenant
        '200':
          description: What is there is renewed
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [renewed, gone]
                properties:
                  renewed: {type: integer, description: 'How many have their whole lease again'}
                  gone: {type: array, items: {type: string}, description: 'Ids that have to be registered again'}
  /api/v1/services:
    get:
      operationId: ListServices
      tags: [services]
      summary: List the names of all services
      responses:
        <<: *tenant
        '200':
          description: The names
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
                    description: By service, the names in the DNS that do not begin with the name as it was registered
                    additionalProperties: {$ref: '#/components/schemas/Names'}
  /api/v1/services/{name}:
    get:
      operationId: ListServiceInstances
      tags: [services]
      summary: List the instances of a service
      parameters:
        - {name: name, in: path, required: true, description: 'Name of the service', schema: {type: string, minLength: 1}, example: web}
      responses:
        <<: *tenant
        '200':
          description: All instances, whatever their status
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [service_name, instances]
                properties:
                  service_name: {type: string}
                  instances: {type: array, items: {$ref: '#/components/schemas/Instance'}}
        '404': {$ref: '#/components/responses/NotFound'}
  /api/v1/events:
    get:
      operationId: Events
      tags: [services]
      summary: Follow what changes
      description: >-
        Server-sent events: ready, then registered, updated, deregistered and expired, each with the instance and the
        revision. After compacted, list again. A comment comes at least every 15 s.
      parameters:
        - {name: service_name, in: query, description: 'Only those of this service', schema: {type: string}}
        - {name: Last-Event-ID, in: header, description: 'The revision after which it goes on', schema: {type: string, pattern: '^[0-9]{0,18}$'}}
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Stream'}
  /api/v1/skipped:
    get:
      operationId: ListSkipped
      tags: [services]
      summary: List keys that the DNS cannot use
      description: Values that etcd's clients wrote where services lie, and that are none.
      responses:
        <<: *tenant
        '200':
          description: The keys, each with the reason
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
  /api/v1/lookup:
    get:
      operationId: Lookup
      tags: [lookup]
      summary: Ask the DNS, and why
      description: >-
        The answer is what the DNS says over TCP to the clients of your namespace. The reasons are sentences for people;
        programs tell them apart by what they are about.
      parameters:
        - name: name
          in: query
          required: true
          description: A domain name, or an address, which stands for its reverse name
          schema:
            type: string
            maxLength: 253
            pattern: '^(\.|([^.\\]|\\[^0-9]|\\[01][0-9]{2}|\\2[0-4][0-9]|\\25[0-5]){1,63}(\.([^.\\]|\\[^0-9]|\\[01][0-9]{2}|\\2[0-4][0-9]|\\25[0-5]){1,63})*\.?)$'
          example: web.skydns.local
        - name: type
          in: query
          description: 'The type of the records, A when nothing is said, PTR for an address'
          schema: {type: string, pattern: x-record-types}
          example: SRV
      responses:
        <<: *tenant
        '200':
          description: The answer and its reasons
          content: {application/json: {schema: {$ref: '#/components/schemas/Answer'}}}
  /api/v1/definitions:
    get:
      operationId: ListDefinitions
      tags: [definitions]
      summary: List definitions
      parameters:
        - {name: after, in: query, description: 'Goes on behind this name', schema: {type: string}}
      responses:
        <<: *tenant
        '200':
          description: 'The definitions by service; next has the last name when there are more'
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
        description: Name of the service
        schema: {type: string, minLength: 1, maxLength: 64}
        example: web
    get:
      operationId: GetDefinition
      tags: [definitions]
      summary: Show the definition of a service
      responses:
        <<: *tenant
        '200':
          description: 'The definition, octet for octet as it was put'
          content: {application/json: {schema: {$ref: '#/components/schemas/Definition'}}}
        '404': {$ref: '#/components/responses/NotFound'}
    put:
      operationId: Define
      tags: [definitions]
      summary: Define a service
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
              description: An entry
              properties:
                instance: {description: 'An instance, with its other fields in details'}
                key: {description: 'A key, with its value in value or value_base64'}
                consul_node: {description: 'A node of the Consul API'}
                consul_session: {description: 'A session of the Consul API'}
              example: {key: /config/color, value: blue}
      responses:
        <<: *tenant
        '200': {$ref: '#/components/responses/Done'}
        '403': {$ref: '#/components/responses/Full'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
  /uptime:
    get:
      operationId: Uptime
      tags: [operations]
      summary: Show uptime, load and build
      security: []
      responses:
        <<: *any
        '200':
          description: Amalgam8's health page
          content: {application/json: {schema: {$ref: '#/components/schemas/Uptime'}}}
  /healthz:
    get: &health
      operationId: Health
      tags: [operations]
      summary: Whether the server is alive
      description: 503 names what hangs; a restart helps then.
      security: []
      responses:
        <<: *any
        '200':
          description: 'It is, and this is what it runs on'
          content:
            application/json:
              schema:
                type: object
                required: [status, node]
                properties: {status: {const: alive}, node: {type: string}}
                additionalProperties: {type: string}
    head: {<<: *health, operationId: HealthHead, summary: 'The same without a body'}
  /readyz:
    get: &ready
      operationId: Ready
      tags: [operations]
      summary: Whether the server is ready
      description: 503 has the reasons why it is not.
      security: []
      responses:
        <<: *any
        '200':
          description: It is
          content: {application/json: {schema: {$ref: '#/components/schemas/Readiness'}}}
        '503':
          description: 'It is not, or it hangs'
          content:
            application/json:
              schema:
                anyOf: [{$ref: '#/components/schemas/Readiness'}, {$ref: '#/components/schemas/Error'}]
    head: {<<: *ready, operationId: ReadyHead, summary: 'The same without a body'}
  /metrics:
    get: &metrics
      operationId: Metrics
      tags: [operations]
      summary: Figures for Prometheus
      security: *for-operators
      responses:
        <<: *operators
        '200':
          description: The figures
          content: {text/plain: {schema: {type: string}}}
    head: {<<: *metrics, operationId: MetricsHead, summary: 'The same without a body'}
  /openapi.json:
    get: &description
      operationId: Description
      tags: [operations]
      summary: This description
      security: []
      parameters:
        - {name: If-None-Match, in: header, description: 'The ETag of a copy', schema: {type: string}}
      responses:
        <<: *any
        '200':
          description: The description
          headers: {ETag: {required: true, description: 'Changes with the description', schema: {type: string}}}
          content: {application/json: {schema: {type: object}}}
        '304': {description: 'The copy is still good'}
    head: {<<: *description, operationId: DescriptionHead, summary: 'The same without a body'}
  /api/v1/status:
    get:
      operationId: Status
      tags: [operations]
      summary: 'Show counts, facts and what is wrong'
      security: *for-operators
      responses:
        <<: *operators
        '200':
          description: The server's account of itself
          content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}
  /api/v1/sources:
    get:
      operationId: Sources
      tags: [sources]
      summary: Show the sources in which services are found
      security: *for-operators
      responses:
        <<: *operators
        '200':
          description: The sources
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [sources]
                properties: {sources: {type: array, items: {$ref: '#/components/schemas/Source'}}}
  /api/v1/sources/ssdp/urns:
    description: Served where --catalog-ssdp is given.
    get:
      operationId: SSDPURNs
      tags: [sources]
      summary: Show which devices count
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
      summary: Set which devices count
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
      summary: Add devices to those that count
      security: *for-operators
      requestBody: *urns-body
      responses: *urns-responses
    delete:
      operationId: ForgetSSDPURNs
      tags: [sources]
      summary: Go back to the list of the node's file
      security: *for-operators
      responses: *urns-responses
  /api/v1/sources/ssdp/urns/{urn}:
    description: Served where --catalog-ssdp is given.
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
      summary: List the members
      security: *for-operators
      responses:
        <<: *cluster
        '200':
          description: All that are known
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
      summary: Show how far this node agrees with the others
      security: *for-operators
      responses:
        <<: *cluster
        '200':
          description: What it has of everybody's registrations
          content: {application/json: {schema: {$ref: '#/components/schemas/Sync'}}}
  /api/v1/cluster/verify:
    post:
      operationId: ClusterVerify
      tags: [cluster]
      summary: Compare with what all members have now
      security: *for-operators
      responses:
        <<: *cluster
        '200':
          description: A verdict on each member
          content: {application/json: {schema: {$ref: '#/components/schemas/Verification'}}}
  /api/v1/cluster/events:
    get:
      operationId: ClusterEvents
      tags: [cluster]
      summary: Follow what happens to the members
      security: *for-operators
      responses:
        <<: *cluster
        '200': {$ref: '#/components/responses/Stream'}
  /api/v1/cluster/join:
    post:
      operationId: ClusterJoin
      tags: [cluster]
      summary: Join members
      security: *for-operators
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [addresses]
              properties:
                addresses: {type: array, minItems: 1, maxItems: 64, items: {type: string}, description: 'HOST:PORT of their gossip'}
            example: {addresses: ['10.0.0.2:7946']}
      responses:
        <<: *cluster
        '200': &joined
          description: 'How many addresses were dialled, and which answered'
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
        '502': {<<: *joined, description: 'Nobody answered'}
  /api/v1/cluster/leave:
    post:
      operationId: ClusterLeave
      tags: [cluster]
      summary: Leave the cluster
      description: The node serves on, alone.
      security: *for-operators
      responses: &told
        <<: *cluster
        '200':
          description: Done
          content: {application/json: {schema: {type: object, additionalProperties: false}}}
  /api/v1/cluster/force-leave/{node}:
    post:
      operationId: ClusterForceLeave
      tags: [cluster]
      summary: Give up a dead member
      security: *for-operators
      parameters:
        - {name: node, in: path, required: true, description: 'Name of the member', schema: {type: string, minLength: 1}}
      responses:
        <<: *told
        '404': {$ref: '#/components/responses/NotFound'}
  /api/v1/cluster/keys:
    get:
      operationId: ClusterKeys
      tags: [cluster]
      summary: Show the fingerprints of the gossip's keys
      security: *for-operators
      responses: &keys
        <<: *cluster
        '200':
          description: 'The keys, never a key itself'
          content: {application/json: {schema: {$ref: '#/components/schemas/Keys'}}}
  /api/v1/cluster/keys/install:
    post:
      operationId: ClusterKeysInstall
      tags: [cluster]
      summary: 'Rotate, first step: all members take the key'
      security: *for-operators
      requestBody: *key
      responses: *keys
  /api/v1/cluster/keys/use:
    post:
      operationId: ClusterKeysUse
      tags: [cluster]
      summary: 'Rotate, second step: all members encrypt with the key'
      security: *for-operators
      requestBody: *key
      responses: *keys
  /api/v1/cluster/keys/remove:
    post:
      operationId: ClusterKeysRemove
      tags: [cluster]
      summary: 'Rotate, last step: all members forget a key'
      security: *for-operators
      requestBody: *key
      responses: *keys
  /api/v1/cluster/keys/rotate:
    post:
      operationId: ClusterKeysRotate
      tags: [cluster]
      summary: Go on to the next key of the passphrase
      security: *for-operators
      responses:
        <<: *cluster
        '200':
          description: The number of the key
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [epoch], properties: {epoch: {type: integer}}}
  /api/v1/cluster/preserve:
    get:
      operationId: ClusterPreserves
      tags: [cluster]
      summary: Whether ends of leases are held back when too many are due at once
      security: *for-operators
      responses: &preserve
        <<: *cluster
        '200':
          description: Whether they are
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: ['on'], properties: {'on': {type: boolean}}}
    put:
      operationId: ClusterPreserve
      tags: [cluster]
      summary: Set it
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
      description: 'The token of a namespace, where the server has --auth'
    operators:
      type: http
      scheme: bearer
      description: 'The token of --operator-token-file, where the server has --auth'
  parameters:
    id: {name: id, in: path, required: true, description: 'Id of the instance', schema: {type: string, minLength: 1}, example: i1}
    fields:
      name: fields
      in: query
      description: 'The members wanted beside id and endpoint, separated by commas'
      schema:
        type: string
        pattern: '^(x-field(,x-field)*)?$'
      example: service_name,status,dns_names
  responses:
    Done: {description: 'Done; the body is empty'}
    Defined:
      description: It is defined; 201 when it was not before
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [service_name]
            properties: {service_name: {type: string}}
    Stream: {description: 'The events', content: {text/event-stream: {}}}
    HTTPSOnly:
      description: 'The server takes this by HTTPS alone (--require-https)'
      headers: {Location: {required: true, description: 'The same at https', schema: {type: string}}}
    Malformed: &error
      description: 'The request is wrong; detail says where and what was expected'
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
    TooSlow: {<<: *error, description: 'The body did not arrive in time'}
    TooLong: {<<: *error, description: 'The body is longer than the server takes'}
    Unexpected: {<<: *error, description: 'The request expects something else than a 100'}
    HeadTooLong: {<<: *error, description: 'The head is longer than the server takes'}
    ContentType: {<<: *error, description: 'The body is not application/json in UTF-8'}
    Unauthorized: {<<: *error, description: 'The token is missing or refused'}
    Rejected: {<<: *error, description: 'The Origin (--cors) or Host (--allowed-hosts) is not allowed'}
    OperatorsOnly: {<<: *error, description: 'The route is for operators, or the Origin or Host is not allowed'}
    Full: {<<: *error, description: 'The namespace is full (--namespace-capacity), or the Origin or Host is not allowed'}
    NotFound: {<<: *error, description: 'Nothing has this name'}
    Conflict: {<<: *error, description: 'Another door or catalog has it, or it was changed at the same time'}
    NoCluster: {<<: *error, description: 'The node has no cluster, or the cluster refuses'}
    Gone: {<<: *error, description: 'No instance has this id, any more or at all'}
    TooMany:
      <<: *error
      description: The namespace has made as many requests as it may (--namespace-rate)
      headers: {Retry-After: {required: true, description: 'Seconds', schema: {type: integer}}}
    Unavailable: {<<: *error, description: 'The server is loading its initial state, hangs, is too busy, or its store accepts no writes'}
  schemas:
    Error:
      type: object
      description: A refusal
      required: [Error, detail]
      properties:
        Error: {type: string, description: 'What failed, in the words of Amalgam8'}
        detail: {type: string, description: 'The reason'}
    Names: {type: array, items: {type: string}}
    Update:
      type: object
      description: What replaces a registration
      required: [service_name, endpoint]
      properties: &registered
        service_name: {type: string, minLength: 1, maxLength: 64, description: 'The service'}
        endpoint:
          type: object
          description: Where the instance is
          required: [type, value]
          properties:
            type: {enum: [tcp, udp, http, https, user]}
            value: {type: string, minLength: 1, maxLength: 128, description: 'HOST:PORT, a URL, or any text, which the DNS does not answer'}
        ttl: {type: [integer, 'null'], minimum: 0, maximum: 4294967295, description: 'The lease in whole seconds, written without a fraction, within --lease-min and --lease-max; 0 for --lease-default'}
        status:
          type: [string, 'null']
          pattern: '^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$'
          description: 'UP, STARTING or OUT_OF_SERVICE; the DNS answers UP alone'
        tags: {type: [array, 'null'], maxItems: 64, items: {type: [string, 'null']}, description: 'Further names in the DNS'}
        metadata: {description: 'Any JSON of up to 1,024 octets'}
        lease: {description: 'never: the registration stays until it is deleted'}
        priority: {type: [integer, 'null'], minimum: 0, maximum: 65535, description: 'Priority of SRV records; 0 for the server''s'}
        weight: {type: [integer, 'null'], minimum: 0, maximum: 65535, description: 'Weight of SRV records; 0 counts as 100'}
        text: {type: [string, 'null'], maxLength: 1024, description: 'Text of TXT records'}
        ttl_answer: {type: [integer, 'null'], minimum: 0, maximum: 2147483647, description: 'How long an answer may be cached, in seconds; 0 for the server''s'}
      example: {service_name: web, endpoint: {type: http, value: '10.0.0.7:8001'}, ttl: 60}
    Registration:
      type: object
      description: What is registered
      required: [service_name, endpoint]
      properties:
        <<: *registered
        instance_id: {type: [string, 'null'], maxLength: 255, description: 'The id'}
      example:
        service_name: web
        instance_id: i1
        endpoint: {type: http, value: '10.0.0.7:8000'}
        tags: [v1]
        ttl: 60
    Registered:
      type: object
      description: What was registered
      additionalProperties: false
      required: [id, links]
      properties:
        id: {type: string}
        ttl: {type: integer, description: 'The lease in seconds; absent when it stays'}
        links:
          type: object
          additionalProperties: false
          required: [self, heartbeat]
          properties: {self: {type: string}, heartbeat: {type: string}}
        dns: {type: boolean, description: 'Whether the DNS answers it; said when it is not at the name of its service'}
        dns_reason: {type: string, description: 'Why the DNS does not answer it'}
        dns_names: {$ref: '#/components/schemas/Names'}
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
        ttl: {type: integer, description: 'The lease in seconds; absent when it stays'}
        status: {type: string}
        metadata: {}
        last_heartbeat: {type: string, description: 'In RFC 3339; 0001-01-01T00:00:00Z for an instance that has none'}
        tags: {type: array, items: {type: string}}
        priority: {type: integer}
        weight: {type: integer}
        text: {type: string}
        ttl_answer: {type: integer}
        key: {type: string, description: 'The key in the etcd doors'}
        dns: {type: boolean, description: 'Whether the DNS answers it'}
        dns_reason: {type: string, description: 'Why the DNS does not answer it'}
        dns_names: {$ref: '#/components/schemas/Names'}
    Definition:
      type: object
      description: 'What a service is; other members are yours'
      properties:
        content_hash: {type: [string, 'null']}
        docker_hash: {type: [string, 'null'], description: 'The image'}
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
                  properties: {rtt: {type: [number, 'null'], description: 'Milliseconds'}}
                hard: *latency
      example: {content_hash: Qm1, docker_hash: 'team/web@sha256:1f', requirements: {network: {soft: {rtt: 20}}, cpu: 2}}
    Record:
      type: object
      description: 'A record, as zone files write it'
      additionalProperties: false
      required: [name, type, ttl, data]
      properties: {name: {type: string}, type: {type: string}, ttl: {type: integer}, data: {type: string}}
    Answer:
      type: object
      description: An answer of the DNS and why it is what it is
      additionalProperties: false
      required: [name, type, rcode, authoritative, truncated, source, answers, authority, additional, why]
      properties:
        name: {type: string, description: 'The name asked for, with a dot at its end'}
        type: {type: string}
        rcode: {type: string, description: 'NOERROR, NXDOMAIN, REFUSED, SERVFAIL, …'}
        authoritative: {type: boolean}
        truncated: {type: boolean, description: 'Whether it shows a part of what there is'}
        source:
          enum: [registry, zone, forward, cache, local, none]
          description: >-
            registry: registrations. zone: the file of a zone. forward: another server, asked now. cache: what another
            server said before. local: this server itself. none: nothing, since it was refused or failed
        answers: {type: array, items: {$ref: '#/components/schemas/Record'}}
        authority: {type: array, items: {$ref: '#/components/schemas/Record'}}
        additional: {type: array, items: {$ref: '#/components/schemas/Record'}}
        why: {type: array, items: {$ref: '#/components/schemas/Reason'}}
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
          - {what: domain, text: 'web.skydns.local is in the domain skydns.local, where registrations have their names.'}
          - {what: instance, text: 'web/i1 answers as an instance of the service; its TTL of 60 s is what its lease has left.', key: /skydns/local/skydns/web/i1, id: i1, service: web}
    Reason:
      type: object
      description: A reason
      additionalProperties: false
      required: [what, text]
      properties:
        what:
          enum: [domain, name, instance, left_out, record, alias, part, ttl, forward, access, nothing]
          description: >-
            domain: the domain or zone of the name. name: what the name stands for. instance: a registration in the
            answer. left_out: one that is not. record: records of a zone's file. alias: a name that leads to another.
            part: a large set of which a part is shown. ttl: how long the answer may be cached. forward: other servers.
            access: who may ask. nothing: why there are no records
        text: {type: string, description: 'A sentence'}
        key: {type: string, description: 'Key of the registration that it is about'}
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
                uptime: {type: string, description: 'Like 1h2m3s'}
                load_1m: {type: number}
                load_5m: {type: number}
                load_15m: {type: number}
                build_version: {type: string}
                build_revision: {type: string}
                build_date: {type: string}
                build_goversion: {type: string, description: 'The compiler'}
    Readiness:
      type: object
      additionalProperties: false
      required: [ready, reasons]
      properties:
        ready: {type: boolean}
        reasons: {type: array, items: {type: string}, description: 'Why it is not ready'}
        degraded: {type: array, items: {type: string}, description: 'What works less well than it should'}
    Status:
      type: object
      additionalProperties: false
      required: [node, version, ready, not_ready, uptime_seconds, revision, facts, counts, figures, degraded, warnings]
      properties:
        node: {type: string}
        version: {type: string}
        ready: {type: boolean}
        not_ready: {type: array, items: {type: string}}
        uptime_seconds: {type: integer}
        revision: {type: integer}
        facts: {type: object, additionalProperties: {type: string}}
        counts: {type: object, additionalProperties: {type: integer}, description: 'Services, instances, leases and the like'}
        figures: {type: object, additionalProperties: {type: [number, 'null']}, description: 'Questions per second, members and the like'}
        degraded:
          type: array
          items: {type: object, additionalProperties: false, required: [what, why], properties: {what: {type: string}, why: {type: string}}}
        warnings: {type: array, items: {type: string}, description: 'Settings that may not be meant'}
    Source:
      type: object
      description: Where services are found that do not register themselves
      additionalProperties: false
      required: [source, place, state, writer, things, registrations, entries, complaints, counts]
      properties:
        source: {type: string}
        place: {type: string}
        state: {enum: [connecting, connected, lost]}
        problem: {type: string}
        writer: {type: boolean, description: 'Whether this node writes what the source has'}
        last_list: {type: string}
        things: {type: integer, description: 'Files, containers and the like'}
        registrations: {type: integer}
        entries: {type: integer}
        complaints: {type: array, items: {type: string}}
        counts: {type: object, additionalProperties: {type: integer}}
    URNs:
      type: object
      description: Which devices count, as in RackHD's registry.json
      required: [ssdp]
      properties:
        ssdp:
          type: object
          required: [tags]
          properties:
            tags:
              type: object
              description: The URNs of each tag; a URN has one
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
        since: {type: string, description: 'When the state last changed, in RFC 3339'}
        incarnation: {type: integer}
        self: {type: boolean}
        metadata: {type: object, additionalProperties: {type: string}}
        metadata_hex: {type: string}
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
        epoch: {type: integer, description: 'Number of the passphrase''s key'}
        kept: {type: boolean, description: 'Whether a restart would know them'}
        warning: {type: string}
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
      properties: {key: {type: string, description: '16, 24 or 32 octets in base64', pattern: '^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)$'}}
      example: {key: MDEyMzQ1Njc4OWFiY2RlZg==}
