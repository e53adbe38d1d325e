package serve

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/server/internal/live/transport"
)

func TestEtcdctlsVariablesCompleteTheFlags(t *testing.T) {
	const secure = "ETCDCTL_CACERT=ca ETCDCTL_CERT=cert ETCDCTL_KEY=key "
	plain, https := []string{"a:1"}, []string{"https://a:1"}
	for _, c := range []struct {
		flags       etcdFlags
		environment string
		want        string
	}{
		{etcdFlags{endpoints: https}, secure + "ETCDCTL_ENDPOINTS=b:1", "[https://a:1] ca cert key /"},
		{etcdFlags{endpoints: plain}, secure, "[a:1] /"},
		{etcdFlags{endpoints: plain, tls: transport.TLSFiles{CA: "own"}}, secure, "[a:1] own cert key /"},
		{etcdFlags{endpoints: []string{"env"}}, secure + "ETCDCTL_ENDPOINTS=b:1,c:1", "[b:1 c:1] ca cert key /"},
		{etcdFlags{endpoints: []string{"env"}}, "", "requires the variable ETCDCTL_ENDPOINTS"},
		{etcdFlags{endpoints: plain}, "ETCDCTL_USER=root:a:b", "[a:1] root / a:b"},
		{etcdFlags{endpoints: plain}, "ETCDCTL_USER=a:b ETCDCTL_PASSWORD=c", "[a:1] a:b / c"},
		{etcdFlags{endpoints: plain}, "ETCDCTL_USER=root", "[a:1] root /"},
		{etcdFlags{endpoints: plain, user: "me"}, "ETCDCTL_USER=root:a ETCDCTL_PASSWORD=c", "[a:1] me / c"},
		{etcdFlags{endpoints: plain, user: "me"}, "ETCDCTL_USER=root:a", "give the password with"},
		{etcdFlags{endpoints: plain, passwordFile: "file"}, "", "requires --etcd-user"},
	} {
		environment := map[string]string{}
		for _, variable := range strings.Fields(c.environment) {
			name, value, _ := strings.Cut(variable, "=")
			environment[name] = value
		}
		f := c.flags
		err := f.complete(func(name string) string { return environment[name] })
		got := strings.Join(strings.Fields(fmt.Sprintln(f.endpoints, f.tls.CA, f.tls.Cert, f.tls.Key, f.user, "/", f.password)), " ")
		if err == nil && got != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v with %q gives %q, %v, not %q", c.flags, c.environment, got, err, c.want)
		}
	}
}

func TestAPasswordFileKeepsItsSpaces(t *testing.T) {
	f := etcdFlags{passwordFile: filepath.Join(t.TempDir(), "password")}
	if err := os.WriteFile(f.passwordFile, []byte("\ufeff open sesame \r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := f.readPassword(); got != " open sesame " {
		t.Errorf("the password is %q: %v", got, err)
	}
}

func TestErrorsDoNotRepeatAPasswordForEtcd(t *testing.T) {
	for _, flags := range []string{
		"--etcd 127.0.0.1:1 --etcd-user root:sesame",
		"--etcd 127.0.0.1:1 --etcd-user root --etcd-password-file sesame",
		"--etcd 127.0.0.1:1 --etcd-user root --etcd-password=sesame",
		"--etcd root:sesame@localhost",
		"--etcd 127.0.0.1:1 --etcd-metrics http://root:sesame@localhost",
	} {
		code, stdout, stderr := program.Run(t, strings.Fields("serve --listen 127.0.0.1:0 "+flags)...)
		if code != 2 || strings.Contains(stdout+stderr, "sesame") {
			t.Errorf("%s: exit code %d, %s%s", flags, code, stdout, stderr)
		}
	}
}
