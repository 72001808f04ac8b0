service: key-value
promise: sequential
start: ./server
leader: {command: ./role $ADDRESS, is: Leader}
client:
  http:
    get: {method: GET, path: /get, body: $KEY, encoding: text}
    put: {path: /kv/$KEY, body: $VALUE}
    delete: {path: /kv, body: $KEY}
    cas: {path: /kv/$KEY, body: $EXPECTED $VALUE, mismatch: 409}
    create: {path: /new/$KEY, body: $VALUE, mismatch: 409}
