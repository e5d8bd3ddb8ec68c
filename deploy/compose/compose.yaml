# Three nodes that hold the same registrations. docs/guides/docker.md says how to start and use them.
x-node: &node
  image: ${REGDNS_IMAGE:-regdns:latest}
  environment:
    REGDNS_GOSSIP: 0.0.0.0:7946
    REGDNS_GOSSIP_KEY: ${GOSSIP_KEY:?make one first, as docs/guides/docker.md says}
    REGDNS_JOIN: n1,n2,n3
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  # Any node takes and answers everything; for one address leave the ports of the others out. They are published for
  # this machine alone, since nobody is asked who they are.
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
