# Three nodes for development, without TLS or logins, at http://127.0.0.1:7001 to :7003. See docs/operating/deployment.md.
name: akkakv

x-node: &node
  image: ${AKKAKV_IMAGE:-akkakv:latest}
  command:
    - --insecure
    - --Cluster:WithoutMajority=refuse
    - --Security:AllowedHosts=node-1,node-2,node-3
    - --member=name=node-1,endpoint=node-1:7101,http=http://127.0.0.1:7001
    - --member=name=node-2,endpoint=node-2:7101,http=http://127.0.0.1:7002
    - --member=name=node-3,endpoint=node-3:7101,http=http://127.0.0.1:7003
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 1g
  restart: unless-stopped
  stop_grace_period: 30s

services:
  node-1:
    <<: *node
    environment: {AKKAKV__NODE__NAME: node-1}
    ports: ["127.0.0.1:7001:7001"]
    volumes: ["node-1:/home/app"]
  node-2:
    <<: *node
    environment: {AKKAKV__NODE__NAME: node-2}
    ports: ["127.0.0.1:7002:7001"]
    volumes: ["node-2:/home/app"]
  node-3:
    <<: *node
    environment: {AKKAKV__NODE__NAME: node-3}
    ports: ["127.0.0.1:7003:7001"]
    volumes: ["node-3:/home/app"]

volumes:
  node-1:
  node-2:
  node-3:
