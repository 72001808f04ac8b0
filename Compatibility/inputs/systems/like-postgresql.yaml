service: transactions
promise: serializable
start: ./server
client: {driver: postgresql, address: 'postgresql://me@$ADDRESS/test'}
