service: lock
promise: fenced
start: ./server
client:
  http:
    acquire:
      method: POST
      path: /locks/$LOCK
      headers: {Owner: $OWNER}
      json: {lease: $LEASE_MS}
      ok: 201
      busy: 409
      token: fence
    release: {method: DELETE, path: /locks/$LOCK, headers: {Owner: $OWNER}, json: [$TOKEN], ok: 204, not-held: 409}
    not-done: 503
    headers: {Accept: application/json}
    tls: on
