# The settings of raftplay-store.service. `raftplay store --help` lists all of them, and
# /usr/share/doc/raftplay/docs/operating.md explains how to set up a cluster.
#
# Set id and peers before the first start. The user raftplay must be able to read all files that are named here.

data-dir: /var/lib/raftplay

#id: 1
#peers:
#  1: 10.0.0.1:7000
#  2: 10.0.0.2:7000
#  3: 10.0.0.3:7000

#tls-ca: /etc/raftplay/ca.pem
#tls-cert: /etc/raftplay/store1.pem
#tls-key: /etc/raftplay/store1.key
#viewer-token-file: /etc/raftplay/viewer.token
#operator-token-file: /etc/raftplay/operator.token
