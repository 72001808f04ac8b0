# The key-value store of NATS JetStream. Needs: apt install nats-server; pip install nats-py
system: nats
service: key-value
promise: linearizable           # more than its makers promise
options:
  reads: [leader, direct]       # a direct read is answered by any replica
nodes: 3
start-timeout: 60s
ports: {monitor: clients}
peer-format: nats://$PEER_ADDRESS
start: >
  nats-server --name node$ID --addr $HOST --port $PORT --http_port $MONITOR_PORT --no_advertise
  --jetstream --store_dir "$DATA"
  --cluster_name bench --cluster nats://$PEER_ADDRESS --cluster_advertise $PEER_ADVERTISED --routes $OTHER_PEERS
# The leader of the bucket, or that of the cluster before there is a bucket.
leader: >
  curl -s "http://$HOST:$MONITOR_PORT/jsz?streams=true" | grep -o '"leader": *"[^"]*"' | tail -n 1
  | grep -q "node$ID" && echo true
client:
  adapter: python3 nats_adapter.py
