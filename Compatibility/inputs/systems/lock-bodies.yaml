service: lock
promise: exclusive
start: ./server
client:
  http:
    acquire: {path: /lock/$LOCK_BASE64, body: $OWNER $LEASE_S}
    release: {path: /unlock/$LOCK_BASE64, body: $OWNER}
