package trouble

var _ = declare(Trouble{Kind: "cannot_listen", Severity: Blocking, Causes: downtime,
	Errors: []Pattern{"ddress already in use", "bind: cannot assign requested address"},
	Says:   "{member} could not listen on its port{often}.",
	Details: []Detail{{Regexp: `(\S+): bind: address`, Says: "{address} is already in use."},
		{Regexp: `(\S+): bind: cannot`, Says: "{address} is not a local address."}},
	Guide: Guide{general: "`ss -ltnp` shows who has the port, and `ip address` which addresses the machine has."}})

// quotedError leaves out the words that etcd puts before any error.
var quotedError = Detail{
	Regexp: `^(?:(?:discovery failed|failed to start etcd|failed to verify flags) error=)?((?:\S+ +){0,24}\S*[^\s.])`, Says: "The error is: {error}.",
}

var _ = declare(Trouble{Kind: "permission_denied", Severity: Blocking, Causes: downtime, Errors: []Pattern{"cannot access data directory"},
	Says: "{member} could not start{often}, because it could not use its data directory.", Details: []Detail{quotedError},
	Guide: Guide{general: "Compare the owner and the mode of that directory with the user that the process runs as."}})

var _ = declare(Trouble{Kind: "permission_denied", Severity: Blocking, Causes: downtime, FatalErrors: []Pattern{"ermission denied"},
	Says: "{member} ended{often}, because it was denied a permission.", Details: []Detail{quotedError},
	Guide: Guide{general: "If the error names a file, compare its owner and its mode with the user that the process runs as."}})

var _ = declare(Trouble{Kind: "crash", As: "wrong_setting", Severity: Blocking, Causes: Crash.Causes,
	FatalErrors: []Pattern{"error verifying flags", "failed to verify flags", "conflicting environment variable", "invalid configuration",
		"invalid auto generated configuration", "unknown configuration options", "critical config check failed", "failed to validate config",
		"failed to validate raftstore config"},
	Says: "{member} refused its configuration{often}, and did not start.", Brief: "{members} refused the configuration",
	Details: []Detail{{Regexp: `\binvalid ([a-z]+(?:[-.][a-z]+)+): `, Says: "The value of {setting} is invalid."}, quotedError},
	Guide:   Guide{general: "Correct what the error names, in the flags, the environment or the configuration file."}})

var _ = declare(Trouble{Kind: "out_of_memory", Severity: Blocking, Causes: downtime,
	EtcdLines: []Pattern{"etcd.service: A process of this unit has been killed by the OOM killer", "Out of memory: Kill{} (etcd)",
		"Memory cgroup out of memory: Kill{} (etcd)"},
	Errors: []Pattern{"out of memory", "cannot allocate memory"}, Says: "The process ran out of memory{often}.",
	Guide: Guide{general: "`journalctl -k` shows whether the kernel killed it, and at which limit. Compare that with the size of its data.",
		tikv: "Compare storage.block-cache.capacity with the memory that the process may use.", tikvPage: troublesPage}})

var _ = declare(Trouble{Kind: "crash", As: "lease_lost", Severity: Blocking, Causes: Exits,
	Errors: []Pattern{"leaderelection lost", "leader election lost"},
	Says:   "{member} exited{often}, because a controller of Kubernetes could not renew its lease in time. A slow etcd is one possible reason.",
	Brief:  "{members} lost a lease of Kubernetes and exited",
	Guide:  Guide{general: "Look at the lines before it for slow syncs, elections and failed requests."}})

// Crash is a fatal line whose error shows no other trouble. Any advice would be a guess.
var Crash = declare(Trouble{Kind: "crash", Severity: Blocking, Causes: Exits + absence + failures,
	Says: "{member} ended with a panic or a fatal error{often}.", Brief: "{members} crashed",
	Details: []Detail{{Regexp: quotedError.Regexp, Says: "raftplay does not know this error: {error}."}}})

// ServiceFailed is logged by systemd. Its subject is the last line of the process, if the wording of that is unknown.
var ServiceFailed = declare(Trouble{Kind: "crash", Severity: Serious, Causes: Exits, IsFallback: true, IsUndecided: true,
	EtcdLines: []Pattern{"etcd.service: {}ain process exited, code=exited", "snap.microk8s.daemon-etcd.service: Main process exited, code=exited"},
	Says:      "The service of etcd ended with an error{often}.{lastLine}",
	Details:   []Detail{{Regexp: `status=(2[0-4]\d/[A-Z_]+)`, Says: "systemd uses the status {status} when it cannot start a program at all."}}})

// The gaps allow for older versions of systemd, which have no colon after the unit, or a capital after it.
var _ = declare(Trouble{Kind: "service_timeout", As: "slow_start", Severity: Serious, Causes: Exits + absence,
	EtcdLines: []Pattern{"etcd.service{}tart operation timed out"},
	Says:      "systemd ended the start of etcd{often}, because etcd had not reported in time that it was ready.",
	Brief:     "systemd ended a slow start of etcd",
	Guide: Guide{general: "etcd is ready once it has loaded its data and joined a majority. Check that the other members run. " +
		"If loading takes long, raise TimeoutStartSec in the unit."}})

var _ = declare(Trouble{Kind: "service_timeout", Severity: Serious, Causes: "killed ",
	EtcdLines: []Pattern{"etcd.service{}stop-sigterm{}timed out", "etcd.service{}topping timed out"},
	Says:      "etcd did not stop in the time that systemd allows{often}.",
	Guide:     Guide{general: "Its last lines show what it was waiting for. TimeoutStopSec in the unit sets that time."}})

var _ = declare(Trouble{Kind: "service_timeout", Severity: Serious, IsFallback: true, IsUndecided: true,
	EtcdLines: []Pattern{"etcd.service: Failed with result 'timeout'", "etcd.service failed because a timeout was exceeded"},
	Says:      "systemd gave up waiting for etcd to start or to stop{often}."})

var _ = declare(Trouble{Kind: "restart_loop", Severity: Serious, IsFallback: true, IsUndecided: true,
	EtcdLines: []Pattern{"etcd.service{}tart request repeated too quickly", "start request repeated too quickly for etcd.service"},
	Says:      "systemd refused to start etcd again{often}, because it had been started too often."})

var _ = declare(Trouble{Kind: "killed", Severity: Serious, Explains: Killed, Causes: "restart_loop restarted " + absence,
	EtcdLines: []Pattern{"etcd.service: {}ain process exited, code=killed, status=9"}, Says: "etcd was killed with SIGKILL{often}.",
	Guide: Guide{general: "`journalctl -k` shows whether it was the out-of-memory killer. systemd also kills services that are slow to stop."}})

var _ = declare(Trouble{Kind: "data_locked", Severity: Serious, Causes: "restart_loop crash ",
	EtcdLines: []Pattern{"db file is flocked by another process", "another etcd process is "}, Errors: []Pattern{"file already locked"},
	Says:  "{member} waited for its database{often}: another process has the same data directory open, or the file takes long to load.",
	Guide: Guide{general: "Check whether an earlier process is still running."}})

var _ = declare(Trouble{Kind: "file_limit", Severity: Serious, Causes: isolation + "restart_loop crash ", Errors: []Pattern{"oo many open files"},
	EtcdLines: []Pattern{"80% of file descriptors are used", "80% of the file descriptor limit is used"},
	Says:      "{member} is running out of file descriptors{often}.",
	Guide:     Guide{general: "`ls -l /proc/PID/fd` shows what it has open. If it needs all that, raise the limit, such as LimitNOFILE of systemd."}})

// StoppedPeers is all that some excerpts have of a shutdown.
var StoppedPeers = declare(Trouble{Kind: "stopped", Severity: Symptom, IsFallback: true,
	EtcdLines: []Pattern{"stopping remote peer|peer=remote-peer-id", "stopping peer {peer}..."},
	Says:      "{member} ended its connections{withPeers}{often}, as it does when it shuts down, or when members are removed.",
	Guide:     Guide{general: "Look at the lines before these for a signal, an error or a removal."}})

// OtherWarnings are those of an unknown wording, and unknown alarms.
var OtherWarnings = declare(Trouble{Kind: "other_warnings", Severity: Minor,
	EtcdLines: []Pattern{"alarm raised|error=alarm", "alarm {error} raised by peer "},
	Says:      "There are warnings or errors from {members}{often}, whose wording raftplay does not know."})

// DroppedLines only gets a note.
var DroppedLines = declare(Trouble{Severity: Hidden, TiKVLines: []Pattern{"slog-async: logger dropped messages"}})
