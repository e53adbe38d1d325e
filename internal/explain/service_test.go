package explain

import (
	"strings"
	"testing"
)

const nilPointer = "runtime error: invalid memory address or nil pointer dereference"

func TestAPanicAloneIsEtcdsIfItsPrefixSaysSo(t *testing.T) {
	says := []string{"ended with a panic", nilPointer}
	checkAll(t, []proofCase{
		{"the journal", inJournal + "panic: " + nilPointer + "\n", "crash", says},
		{"a path", "May 04 10:00:01 box /usr/local/bin/etcd[7]: panic: " + nilPointer + "\n", "crash", says},
		{"a pod", "[pod/etcd-box/etcd] panic: " + nilPointer + "\n", "crash", says},
		{"a fatal error of Go", inJournal + "fatal error: concurrent map writes\n", "crash", []string{"concurrent map writes"}},
	})
	for _, name := range strings.Fields("etcd-1 etcd1-1 etcd1_1 etcd-0-1 etcd-10-0-0-1 shop-etcd-1 shop-etcd-1-1 shop_etcd1_1 kube-etcd ha-setup-etcd-1") {
		checkAll(t, []proofCase{{"the container " + name, name + "  | panic: " + nilPointer + "\n", "crash", says}})
	}
	for _, prefix := range []string{
		"", "May 04 10:00:01 etcd-1 nginx[9]: ", "May 04 10:00:01 box etcdctl[9]: ", "etcd-operator  | ",
		"backup-etcd-1  | ", "shop_backup_etcd_1  | ", "wait-for-etcd-1  | ", "Backup-k8s-etcd  | ", "netcd  | ", "[pod/shop/init-etcd] ",
	} {
		if a := answerTo(prefix + "panic: " + nilPointer + "\n"); len(a.logs.Unrecognized()) != 1 {
			t.Errorf("the panic after %q is taken for etcd's:\n%s", prefix, a.report)
		}
	}
}

func TestWhatSystemdHasDoneToEtcdIsNamed(t *testing.T) {
	const (
		systemd = "May 04 10:01:31 box systemd[1]: "
		loading = inJournal + "restarting member $A in cluster 1f at commit index 900\n" + inJournal + "$A became follower at term 9\n"
		result  = systemd + "etcd.service: Failed with result 'timeout'.\n"
	)
	slowStart := []string{"systemd ended the start of etcd", "TimeoutStartSec", "!gave up"}
	checkAll(t, []proofCase{
		{"a slow start", loading + systemd + "etcd.service: start operation timed out. Terminating.\n" + result, "service_timeout", slowStart},
		{"with a capital", systemd + "etcd.service: Start operation timed out. Terminating.\n", "service_timeout", slowStart},
		{"without a colon", systemd + "etcd.service start operation timed out. Terminating.\n", "service_timeout", slowStart},
		{"a slow stop", systemd + "etcd.service: State 'stop-sigterm' timed out. Killing.\n" + result, "service_timeout",
			[]string{"did not stop", "TimeoutStopSec", "!start"}},
		{"only the result", result, "service_timeout", []string{"to start or to stop"}},
		{"too many starts", systemd + "etcd.service: Start request repeated too quickly.\n", "restart_loop", []string{"refused to start etcd again"}},
		{"an old slow stop", systemd + "etcd.service: Stopping timed out. Terminating.\n", "service_timeout", []string{"did not stop"}},
		{"in a container", systemd + "container-etcd.service: start operation timed out. Terminating.\n", "service_timeout", slowStart},
		{"under Podman", systemd + "podman-etcd.service: start operation timed out. Terminating.\n", "service_timeout", slowStart},
		{"in MicroK8s", systemd + "snap.microk8s.daemon-etcd.service: start operation timed out. Terminating.\n", "service_timeout", slowStart},
		{"its memory", systemd + "snap.microk8s.daemon-etcd.service: A process of this unit has been killed by the OOM killer.\n", "out_of_memory", nil},
		{"a job that is named after etcd", loading + systemd + "backup-etcd.service: start operation timed out. Terminating.\n", "nothing", nil},
		{"a job with a longer name", loading + systemd + "defrag-prod-etcd.service: start operation timed out. Terminating.\n", "nothing", nil},
		{"the end of a word", loading + systemd + "netcd.service: start operation timed out. Terminating.\n", "nothing", nil},
		{"a host that is named like a job", "May 04 10:01:31 backup-1 systemd[1]: etcd.service: start operation timed out. Terminating.\n", "service_timeout", slowStart},
		{"its exit", loading + systemd + "backup-etcd.service: Main process exited, code=exited, status=1/FAILURE\n", "nothing", nil},
		{"another service", loading + systemd + "nginx.service: start operation timed out. Terminating.\n", "nothing", nil},
	})
}
