system: store
description: A store over HTTP.
service: key-value
promise: linearizable
options:
  label: any text
  batch: 8
  reads: [leader, local]
  election-ms: {default: 500, range: 10..5000}
nodes: 5
durability: [synced, buffered, memory]
start: ./server
start-timeout: 1m
peer-format: n$ID=http://$PEER_ADDRESS
ports: {gossip: peers, admin: clients}
leader: {http: /status, port: admin, field: raft.leader, is: n$ID, term: raft.term}
client:
  http:
    get:
      method: POST
      path: /get?reads=$READS
      headers: {Accept: application/json}
      json: {key: $KEY_BASE64}
      ok: 200
      missing: [404, {status: 400, contains: no such key}, {field: found, is: false}]
      value: kvs.0.value
      encoding: base64
    put: {method: PUT, path: /kv, headers: {Key: $KEY}, json: [$VALUE_BASE64], ok: [200, 204]}
    delete: {method: DELETE, path: /kv, headers: {Mode: one}, json: [$KEY], ok: 204, missing: 404}
    cas:
      method: PATCH
      path: /kv/$KEY
      headers: {If-Match: $EXPECTED_BASE64}
      json: [$VALUE]
      ok: 200
      mismatch: 412
      missing: 404
    create: {method: POST, path: /kv, headers: {Key: $KEY}, json: [$VALUE], ok: 201, mismatch: 409}
    not-done: [429, {status: [500, 503], contains: no leader}]
    headers: {Label: $LABEL, Search-Path: $PATH}
    tls: {cacert: ca.pem, cert: me.pem, key: me.key, servername: store.example, insecure: false}
