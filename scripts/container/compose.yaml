# A cluster on one host: three oracles, three nodes, a gateway and automatic upkeep, with TLS. See ddb-container(7).
name: ddb

x-server: &server
  image: ddb
  pull_policy: never
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  stop_grace_period: 30s
  depends_on:
    keys: {condition: service_completed_successfully}
  environment:
    DDB_ORACLE: oracle-1:7101,oracle-2:7101,oracle-3:7101
    DDB_CERTS: /etc/ddb/certs

services:
  # Creates the servers' key, once. The authority's own key stays in a volume that no server mounts.
  keys:
    image: ddb
    pull_policy: never
    command:
      - sh
      - -ec
      - |
        [ -s ca.key ] || ddb-keys authority
        [ -s server.key ] || ddb-keys member server gateway localhost 127.0.0.1
        cp -pu ca.crt server.crt server.key /etc/ddb/certs
        [ ! -e revoked ] || cp -p revoked /etc/ddb/certs
        touch /etc/ddb/certs/required
    volumes: ["authority:/var/lib/ddb", "certs:/etc/ddb/certs"]

  oracle-1:
    <<: *server
    command: ddb-oracle serve --data oracle --listen 0.0.0.0:7101 --advertise oracle-1:7101
      --peers oracle-1:7101,oracle-2:7101,oracle-3:7101 --replace
    volumes: ["oracle-1:/var/lib/ddb", "certs:/etc/ddb/certs:ro"]
  oracle-2:
    <<: *server
    command: ddb-oracle serve --data oracle --listen 0.0.0.0:7101 --advertise oracle-2:7101
      --peers oracle-1:7101,oracle-2:7101,oracle-3:7101 --replace
    volumes: ["oracle-2:/var/lib/ddb", "certs:/etc/ddb/certs:ro"]
  oracle-3:
    <<: *server
    command: ddb-oracle serve --data oracle --listen 0.0.0.0:7101 --advertise oracle-3:7101
      --peers oracle-1:7101,oracle-2:7101,oracle-3:7101 --replace
    volumes: ["oracle-3:/var/lib/ddb", "certs:/etc/ddb/certs:ro"]

  node-1:
    <<: *server
    command: ddb-node serve --data node --listen 0.0.0.0:7121 --advertise node-1:7121
    volumes: ["node-1:/var/lib/ddb", "certs:/etc/ddb/certs:ro"]
  node-2:
    <<: *server
    command: ddb-node serve --data node --listen 0.0.0.0:7121 --advertise node-2:7121
    volumes: ["node-2:/var/lib/ddb", "certs:/etc/ddb/certs:ro"]
  node-3:
    <<: *server
    command: ddb-node serve --data node --listen 0.0.0.0:7121 --advertise node-3:7121
    volumes: ["node-3:/var/lib/ddb", "certs:/etc/ddb/certs:ro"]

  gateway:
    <<: *server
    command: ddb-route --pg 0.0.0.0:5432
    ports: ["127.0.0.1:5432:5432"]
    volumes: ["certs:/etc/ddb/certs:ro"]
  upkeep:
    <<: *server
    command: ddb-split auto --tsv
    volumes: ["certs:/etc/ddb/certs:ro"]

volumes:
  authority:
  certs:
  oracle-1:
  oracle-2:
  oracle-3:
  node-1:
  node-2:
  node-3:
