# PostgreSQL under Patroni, with a member of etcd on each host. Needs: apt install patroni python3-etcd etcd-server
service: key-value
options: {synchronous: [true, false]}
nodes: 3
network: hosts
port: 5432
ports: {rest: 8008}
start-timeout: 90s
peer-format: n$ID=http://$HOST:2380
files:
  patroni.yaml: |
    {scope: bench, name: n$ID, etcd3: {host: "localhost:2379"}, watchdog: {mode: "off"},
     restapi: {listen: "0.0.0.0:8008", connect_address: "$HOST:8008"},
     bootstrap: {initdb: [no-sync, data-checksums], dcs: {ttl: 6, loop_wait: 1, retry_timeout: 2, synchronous_mode: $SYNCHRONOUS}},
     postgresql: {listen: 0.0.0.0, connect_address: "$ADDRESS", data_dir: "$DATA/pg", pgpass: "$DATA/pgpass", use_pg_rewind: true,
       basebackup: [no-sync, checkpoint: fast], parameters: {unix_socket_directories: ""},
       authentication: {superuser: {username: me}, replication: {username: copy}}, pg_hba: ["host all,replication all all trust"]}}
start: |
  etcd --name n$ID --data-dir "$DATA/etcd" --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://$HOST:2380 --initial-cluster $PEERS &
  until curl -s localhost:2379/version | grep -q 'cluster":"3.[4-9]'; do sleep 0.2; done
  PATH=$PATH:$(ls -d /usr/lib/postgresql/*/bin | tail -n 1) patroni "$DATA/patroni.yaml"
ready: curl -sf $HOST:8008/readiness && { ! $SYNCHRONOUS || curl -s $HOST:8008/cluster | grep sync_standby; }
leader: curl -sfo /dev/null $HOST:8008/primary && echo true
client: {driver: postgresql, address: 'postgresql://me@$ADDRESS/postgres'}
