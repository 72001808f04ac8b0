name: against-postgresql
description: 2pc beside PREPARE TRANSACTION on PostgreSQL itself, on three nodes each that sync every commit.

defaults:
  durability: synced
  nodes: 3
  mix: transfer
  key-count: 100k
  clients: [1, 64]

# A transfer has two participants. One node of 2pc is its coordinator, which logs its decisions. For PostgreSQL the client
# coordinates, and logs nothing.
trials:
  - group: transfers
    systems: [2pc, postgresql-2pc]
