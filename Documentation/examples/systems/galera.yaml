# MariaDB with Galera. Needs: apt install mariadb-server galera-4 rsync; pip install pymysql
system: galera
service: transactions
promise: snapshot-isolation
options: {snapshot: [on, off], sync-wait: 1, provider: /usr/lib/galera/libgalera_smm.so}
nodes: 3
most-down: 1                    # without a majority, an operator must start the cluster again
network: hosts
port: 3306
start-timeout: 120s
start-order: in-turn
setup: mariadb-install-db --no-defaults --datadir="$DATA" --innodb-log-file-size=8M
start: >
  /usr/sbin/mariadbd --no-defaults ${FIRST_START:+--wsrep-new-cluster} --datadir="$DATA" --socket=/tmp/mysql.sock
  --skip-grant-tables --innodb-log-file-size=8M --innodb-snapshot-isolation=$SNAPSHOT --binlog-format=row
  --wsrep-on --wsrep-provider="$PROVIDER" --wsrep-provider-options='gcache.size=16M;pc.recovery=no'
  --wsrep-cluster-address=gcomm://$HOSTS --wsrep-sync-wait=$SYNC_WAIT
cluster-setup: mariadb --no-defaults -h $HOST -e 'CREATE TABLE IF NOT EXISTS test.lists (k bigint PRIMARY KEY, v longtext)'
ready: mariadb --no-defaults -h $HOST -e 'SELECT * FROM test.lists'
client:
  adapter: python3 galera_adapter.py
