# The node only notes its variables, and ends.
service: key-value
options: {election-ms: 500}
durability: [synced, memory]
ports: {admin: clients}
start-timeout: 2m
start: >
  echo ${ID?} ${NUMBER?} ${NODES?} ${ADDRESS?} ${HOST?} ${PORT?} ${PEER_ADDRESS?} ${PEER_PORT?} ${PEERS?}
  ${OTHER_PEERS?} ${PEER_ADVERTISED?} ${PEER_HOST?} ${ADDRESSES?} ${DATA?} ${DURABILITY?} ${ELECTION_MS?}
  ${ADMIN_PORT?} > variables.txt
client: redis
