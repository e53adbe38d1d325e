package trouble

// UnreachablePeer is counted for each Failure.
var UnreachablePeer = declare(Trouble{Kind: "unreachable", Severity: Symptom, Passes: UntilConnected, Repeats: "no_leader ",
	Causes: delays + "dropped_messages snapshot_failed change_refused learner_behind cannot_join ",
	EtcdLines: []Pattern{"peer became inactive (message send to peer failed)|peer=peer-id", "failed to get cluster response|subject=address",
		"failed hash kv request|subject=remote-peer-endpoint", "failed to dial {peer} on stream {} ({error}", "failed to write {peer} on {} ({error}",
		"failed to heartbeat {peer} on stream {} ({error}", "cannot get the version of member {peer} ({error}",
		"could not get cluster response from {subject}: {error}"},
	WeakLines: []Pattern{"failed to get version|peer=remote-member-id"},
	Says:      "{members} could not reach {others}{often}.", Brief: "{others} could not be reached",
	Guide: Guide{general: "Read the log of the other member from that time."}})

// UnreachableStore has the ID or the address of the store as its subject.
var UnreachableStore = declare(Trouble{Kind: "unreachable", Severity: Symptom, Causes: "snapshot_failed other_warnings no_leader election ",
	TiKVLines: []Pattern{"connection abort|subject=store_id,error=receiver_err", "wait connect timeout|subject=store_id", "send raft msg err",
		"resolve store address failed|subject=store_id", "send raftmessage to {subject} failed", "batch_raft/raft RPC finally fail|subject=to_addr"},
	Says: "{member} could not reach {stores}{often}.", Brief: "{stores} could not be reached",
	Guide: Guide{tikv: "`pd-ctl store` shows the state and the address of each store. Read the log of the one that cannot be reached."}})

// PD logs this error, too, without having tried to reach the store.
var _ = declare(Trouble{Kind: "unreachable", Severity: Symptom, Causes: UnreachableStore.Causes, Errors: []Pattern{"invalid store ID"},
	Says: "A store could not be looked up, as {members} reported{often}.", Brief: "a store could not be looked up",
	Details: []Detail{{Regexp: `invalid store ID (\d+)`, Says: "PD does not know store {id}."}},
	Guide:   Guide{tikv: listStores, pd: listStores}})

const listStores = "`pd-ctl store` lists the stores that PD knows."

var _ = declare(Trouble{Kind: "pd_unreachable", Severity: Symptom, Causes: "other_warnings ",
	TiKVLines: []Pattern{"connect failed|subject=endpoints", "PD failed to respond|subject=endpoints", "failed to send heartbeat"},
	Errors:    []Pattern{"cluster id from pd", "PD cluster failed to respond"},
	Says:      "{member} could not reach PD{atAddresses}{often}.",
	Guide:     Guide{general: "Check that PD has a leader, and that this machine reaches `--pd-endpoints` and PD's advertised client URLs."}})

// DroppedMessages also happens while there is no connection at all; see Inactive.
var DroppedMessages = declare(Trouble{Kind: "dropped_messages", Severity: Symptom, Passes: UntilConnected, Causes: delays,
	EtcdLines: []Pattern{"dropped internal Raft message since receiving|peer=from", "dropped Raft message since receiving|peer=from",
		"dropped internal Raft message since |peer=remote-peer-id,vote=remote-peer-active", "dropped Msg{} {} {peer} since ",
		"dropped Raft message since |peer=remote-peer-id,vote=remote-peer-active", "dropped internal raft message {} {peer} since "},
	Says: "{member} dropped messages of raft{forPeers}{often}, because a buffer was full.", Brief: "messages were dropped",
	Guide: Guide{general: "Check that the other member runs and keeps up. Then look at the load of the network.", etcdPage: "latest/tuning/"}})

// ClientErrors come from etcd's library, kubeadm, the API server, and the distributions that wrap them.
var ClientErrors = declare(Trouble{Kind: "client_errors", Severity: Minor, IsUndecided: true,
	EtcdLines: []Pattern{"retrying of unary invoker failed", "error execution phase check-etcd: {error}", "Failed to get etcd status for {error}",
		"Failed to get etcd member list: {error}", "[-]etcd failed: {error}", "[-]etcd-readiness failed: {error}",
		"Unable to create storage backend: {}, err {error}", "grpc: addrConn.createTransport failed to connect to {}2379{error}"},
	K3sLines: []Pattern{"Failed to test data store connection: {error}", "Failed to test etcd connection: {error}",
		"Failed to check local etcd status for learner management: {error}", "Failed to get recorded learner progress from etcd: {error}",
		"Failed to get etcd members for learner management: {error}", "Failed to get member list from etcd cluster",
		"Errors present on etcd cluster{error}", "Alarm on etcd {error}", "Waiting for other members to finish joining etcd cluster: {error}"},
	Says: "A client of etcd got errors{often}.", Brief: "clients got errors",
	Details: []Detail{
		{Regexp: `proxyconnect tcp|socks connect tcp`, Says: "Its connection failed at a proxy, which says nothing about etcd."},
		{Regexp: `dial tcp (\S+): connect: connection refused`, Says: "{address} refused the connection."},
		{Regexp: `(etcdserver: [\w ,]+)`, Says: "The error is: {error}."},
		{Regexp: `deadline exceeded`, Says: "It got no answer in time, and the error does not say why."}},
	Guide: Guide{etcd: etcdStatus, pd: pdStatus}})

// RejectedConnections are those whose error shows no other trouble.
var RejectedConnections = declare(Trouble{Kind: "rejected_connections", Severity: Minor, Passes: AtStartOrStop,
	EtcdLines: []Pattern{`rejected connection from "{subject}" ({error}`, "rejected connection|subject=remote-addr"},
	Says:      "TLS handshakes with {members} were not completed{onConnections}{often}.", Brief: "TLS handshakes were not completed",
	Details: []Detail{{Regexp: `EOF`, Says: "That is usually a health check that only opens the port, which does no harm."}},
	Guide:   Guide{general: "Find out what runs at that address."}})

var _ = declare(Trouble{Kind: "certificate_expired", Severity: Blocking, Causes: isolation, IsTLS: true,
	Errors: []Pattern{"certificate has expired", "tls: expired certificate"},
	Says:   "A certificate has expired, or is not valid yet: TLS failed for {members}{onConnections}{often}.",
	Details: []Detail{{Regexp: `is after (\d{4}-[\d:TZ+-]+)`, Says: "It expired at {time}."},
		{Regexp: `is before (\d{4}-[\d:TZ+-]+)`, Says: "It is only valid from {time} on, so a clock may be wrong."}},
	Guide: Guide{general: "Check both ends with `openssl x509 -noout -dates -in FILE` and `date -u`. Renew what has expired.", etcdPage: tlsPage}})

var _ = declare(Trouble{Kind: "certificate_untrusted", Severity: Serious, Causes: isolation, IsTLS: true,
	Errors: []Pattern{"signed by unknown authority", "tls: unknown certificate authority"},
	Says:   "A certificate is from an authority that is not trusted: TLS failed for {members}{onConnections}{often}.",
	Guide:  Guide{general: "Check it with `openssl verify -CAfile CA FILE`, against the authority that the other end trusts.", etcdPage: tlsPage}})

var _ = declare(Trouble{Kind: "certificate_name", Severity: Serious, Causes: isolation, IsTLS: true,
	Errors: []Pattern{"certificate is valid for", "certificate is not valid for any names", "contain any IP SANs", "does not match any of DNSNames"},
	Says:   "A certificate lacks a name or address: TLS failed for {members}{onConnections}{often}.",
	Details: []Detail{{Regexp: `([\w.:-]+)\\*" does not match any of`, Says: "The certificate of {address} does not list that address."},
		{Regexp: `(?:, not|wanted to match|validate certificate for) ([\w.:-]*\w)`, Says: "The certificate of {address} does not list that address."}},
	Guide: Guide{general: "`openssl x509 -noout -ext subjectAltName -in FILE` shows its names. If the address is right, reissue it.",
		etcdPage: tlsPage}})

var _ = declare(Trouble{Kind: "certificate_usage", Severity: Serious, Causes: isolation, IsTLS: true, Errors: []Pattern{"incompatible key usage"},
	Says:  "A certificate may not be used for this end of a connection: TLS failed for {members}{onConnections}{often}.",
	Guide: Guide{general: "`openssl x509 -noout -ext extendedKeyUsage -in FILE` must show server and client authentication.", etcdPage: tlsPage}})

var _ = declare(Trouble{Kind: "certificate_missing", Severity: Serious, Causes: "client_errors rejected_connections ", IsTLS: true,
	Errors: []Pattern{"provide a certificate", "tls: certificate required"},
	Says:   "A client showed no certificate where one is required: TLS failed for {members}{onConnections}{often}.",
	Guide:  Guide{general: "Give that client its certificate and key.", etcdPage: tlsPage}})

var _ = declare(Trouble{Kind: "certificate_refused", Severity: Serious, Causes: isolation, IsTLS: true,
	Repeats: "certificate_expired certificate_untrusted certificate_name certificate_usage ", Errors: []Pattern{"tls: bad certificate"},
	Says:  "The other end refused the certificate of {members}{onConnections}{often}. Only the log of that end says why.",
	Guide: Guide{general: "Check the certificate's dates, addresses and authority: `openssl x509 -noout -text -in FILE`.", etcdPage: tlsPage}})

var _ = declare(Trouble{Kind: "tls_mismatch", Severity: Serious, Causes: isolation, IsTLS: true,
	Errors: []Pattern{"does not look like a TLS handshake", "gave HTTP response to HTTPS client", "tls: oversized record", "malformed HTTP response"},
	Says:   "One end speaks TLS and the other does not: connections failed for {members}{onConnections}{often}.",
	Guide: Guide{general: "Compare the settings for TLS at both ends.", etcdPage: tlsPage,
		etcd: "Compare http:// and https:// at both ends. Members use the peer URLs stored in the cluster, whatever their flags say."}})
