# A three-node regdns cluster. See docs/guides/docker.md.
x-node: &node
  image: ${REGDNS_IMAGE:-regdns:latest}
  environment:
    REGDNS_GOSSIP: 0.0.0.0:7946
    REGDNS_GOSSIP_KEY: ${GOSSIP_KEY:?generate a gossip key first, see docs/guides/docker.md}
    REGDNS_JOIN: n1,n2,n3
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  # Every node accepts writes and answers queries, so publishing the ports of one node is enough. The ports are
  # published on loopback only because authentication is off.
  n1:
    <<: *node
    hostname: n1
    volumes: ["n1:/var/lib/regdns"]
    ports: ["127.0.0.1:5354:5354/udp", "127.0.0.1:5354:5354/tcp", "127.0.0.1:8080:8080", "127.0.0.1:2379:2379"]
  n2:
    <<: *node
    hostname: n2
    volumes: ["n2:/var/lib/regdns"]
    ports: ["127.0.0.1:5355:5354/udp", "127.0.0.1:5355:5354/tcp", "127.0.0.1:8081:8080", "127.0.0.1:2380:2379"]
  n3:
    <<: *node
    hostname: n3
    volumes: ["n3:/var/lib/regdns"]
    ports: ["127.0.0.1:5356:5354/udp", "127.0.0.1:5356:5354/tcp", "127.0.0.1:8082:8080", "127.0.0.1:2381:2379"]

volumes:
  n1:
  n2:
  n3:
