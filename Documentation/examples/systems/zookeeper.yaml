# ZooKeeper at its usual ports. Needs: apt install zookeeper
system: described-zookeeper
service: key-value
nodes: 3
network: hosts
port: 2181
start-timeout: 60s
peer-format: server.$NUMBER=$HOST:2888:3888
files:
  myid: $NUMBER
  zoo.cfg: |
    tickTime=500
    initLimit=20
    syncLimit=4
    dataDir=$DATA
    clientPort=2181
    admin.enableServer=false
    $PEER_LINES
# Version 3.8.0 can't start beside the empty log that a crash may leave (ZOOKEEPER-2332).
start: >
  find "$DATA" -name 'log.*' -empty -delete;
  java -Xmx256m -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=warn
  -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar
  org.apache.zookeeper.server.quorum.QuorumPeerMain "$DATA/zoo.cfg"
client: zookeeper
