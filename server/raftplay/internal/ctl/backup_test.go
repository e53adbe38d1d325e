package ctl

import (
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/client"
	"raftplay/server/internal/backup"
	"raftplay/server/internal/dev/clienttest"
	"raftplay/server/internal/live/auth"
	"raftplay/server/raftplay/internal/cli"
)

func mustWriteFile(t *testing.T, name, text string) string {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestCtlExportsAndImportsAllKeys(t *testing.T) {
	from, to := clienttest.Start(t, clienttest.Options{}), clienttest.Start(t, clienttest.Options{ClusterID: 8})
	ctlScript(t, from, []ctlStep{
		{args: "put a 1", stdout: "ok\n"}, {args: "put --hex 6dff 00", stdout: "ok\n"}, {args: "split m", stdout: "region 1 now ends before m, where region 1001 begins\n"},
	})
	folder := t.TempDir()
	file := mustWriteFile(t, filepath.Join(folder, "backup.gz"), "an older backup")
	if err := os.Chmod(file, 0o644); err != nil {
		t.Fatal(err)
	}
	ctlScript(t, from, []ctlStep{{args: "export " + file, stdout: "exported 2 keys in 2 regions\n"}})
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
		t.Errorf("the file: %v, %v", info.Mode(), err)
	}
	if files, err := os.ReadDir(folder); err != nil || len(files) != 1 {
		t.Errorf("the folder has %v, %v", files, err)
	}
	ctlScript(t, to, []ctlStep{
		{args: "import " + file, stdout: "imported 2 keys\n"},
		{args: "import " + file, stdout: "imported 0 keys; 2 existed with the same value\n"},
		{args: "scan --hex", stdout: "61    31\n6dff  00\n"},
		{args: "put a 2", stdout: "ok\n"},
		{args: "import " + file, code: cli.ExitFailed, stdout: "imported 0 keys; 1 existed with the same value\n",
			stderr: `the cluster has another value for 1 key of the file, such as "a", and kept it: use --overwrite`},
		{args: "import --json --overwrite " + file, stdout: `{"written":2,"unchanged":0,"kept":0}` + "\n"},
		{args: "get a", stdout: "1"},
		{args: "delete a", stdout: "ok\n"},
	})
	code, exported, stderr := runCtl(t, from, "", "export", "-")
	if code != cli.ExitFine || stderr != "exported 2 keys in 2 regions\n" {
		t.Fatalf("code %d, %s", code, stderr)
	}
	ctlScript(t, to, []ctlStep{
		{args: "import -", stdin: exported, stdout: "imported 1 key; 1 existed with the same value\n"},
		{args: "import -", stdin: exported[:len(exported)-1], code: cli.ExitUsage, stderr: "nothing was imported from -: it is incomplete: its end is missing"},
	})
}

func TestCtlExportsTheRegionsThatCanBeReachedOnRequest(t *testing.T) {
	from, to := clienttest.Start(t, clienttest.Options{Stores: 1, Spare: 1}), clienttest.Start(t, clienttest.Options{Stores: 1})
	file := filepath.Join(t.TempDir(), "backup.gz")
	hasFormat := func(format int) {
		t.Helper()
		in, err := os.Open(file)
		if err != nil {
			t.Fatal(err)
		}
		defer in.Close()
		if header, _, err := backup.Read(in, func(_, _ []byte) error { return nil }); err != nil || header.Format != format {
			t.Errorf("the format is %d, want %d: %v", header.Format, format, err)
		}
	}
	for _, args := range []string{"put a 1", "put g 2", "put n 3", "put z 4", "split f", "split m", "split t"} {
		if code, _, stderr := runCtl(t, from, "", strings.Fields(args)...); code != cli.ExitFine {
			t.Fatal(stderr)
		}
	}
	ctlScript(t, from, []ctlStep{{args: "export --partial " + file, stdout: "exported 4 keys in 4 regions\n"}})
	hasFormat(1)

	// The second and the last region get a second voter, without which they have no majority.
	c, err := client.Open(client.Config{Endpoints: from.Endpoints()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, key := range []string{"g", "z"} {
		from.Eventually("S2 is a voter", func() bool {
			_, holder, _ := c.ScanRegion(t.Context(), []byte(key), nil, 1)
			_, _ = c.ChangePeers(t.Context(), holder.GetId(), clienttest.Change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER, 2))
			_, err := c.ChangePeers(t.Context(), holder.GetId(), clienttest.Change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, 2))
			return err == nil
		})
	}
	from.Crash(2)
	const lacks = "the file lacks the keys from \"f\" to before \"m\"\nthe file lacks the keys from \"t\" on\n"
	ctlScript(t, from, []ctlStep{{args: "export --partial " + file, stdout: "exported 2 keys in 2 regions\n" + lacks}})
	hasFormat(2)
	ctlScript(t, to, []ctlStep{
		{args: "import " + file, stdout: "imported 2 keys\n" + lacks},
		{args: "import --json " + file, stdout: `{"written":0,"unchanged":2,"kept":0,"missing":[{"start":"Zg==","end":"bQ=="},{"start":"dA==","end":""}]}` + "\n"},
		{args: "scan", stdout: "a  1\nn  3\n"},
	})
}

func TestCtlImportRefusesOtherFilesAndChangesNothing(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1})
	folder := t.TempDir()
	whole, err := os.ReadFile("../../../internal/backup/testdata/format-1.gz")
	if err != nil {
		t.Fatal(err)
	}
	changed := []byte(string(whole))
	changed[len(changed)/2] ^= 1
	ctlScript(t, cluster, []ctlStep{
		{args: "import " + mustWriteFile(t, folder+"/text", "not an export"), code: cli.ExitUsage, stderr: "it is not a file that `raftplay ctl export` has written"},
		{args: "import " + mustWriteFile(t, folder+"/half", string(whole[:300])), code: cli.ExitUsage, stderr: "it is incomplete"},
		{args: "import " + mustWriteFile(t, folder+"/changed", string(changed)), code: cli.ExitUsage, stderr: "it is damaged"},
		{args: "import " + folder, code: cli.ExitUsage, stderr: "is a directory"},
		{args: "import " + folder + "/none", code: cli.ExitUsage, stderr: "no such file"},
		{args: "export " + folder, code: cli.ExitUsage, stderr: "exists and is not a file"},
		{args: "export /dev/null", code: cli.ExitUsage, stderr: "exists and is not a file"},
		{args: "export " + folder + "/none/file", code: cli.ExitUsage, stderr: "no such file"},
		{args: "scan", stdout: ""},
	})
}

func TestAViewerMayExportButNotImport(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1, Tokens: auth.Fixed("looking-on-01234567", "at-the-wheel-01234")})
	folder := t.TempDir()
	viewer := mustWriteFile(t, filepath.Join(folder, "viewer"), "looking-on-01234567")
	file := filepath.Join(folder, "backup.gz")
	ctlScript(t, cluster, []ctlStep{
		{args: "export " + file, code: cli.ExitFailed, stderr: "this store requires a token"},
		{args: "export --token-file " + viewer + " " + file, stdout: "exported 0 keys in 1 region\n"},
		{args: "import --token-file " + viewer + " ../../../internal/backup/testdata/format-1.gz", code: cli.ExitFailed,
			stderr: "the import ended after 0 of 3 keys, and can be repeated: a viewer's token allows only reading and watching"},
	})
	if files, err := os.ReadDir(folder); err != nil || len(files) != 2 {
		t.Errorf("the folder has %v, %v", files, err)
	}
}

func TestAnUnpackedBackupIsImportedFromAFileAndFromStandardInput(t *testing.T) {
	packed, err := os.Open("../../../internal/backup/testdata/format-1.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer packed.Close()
	unzipped, err := gzip.NewReader(packed)
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(unzipped)
	if err != nil {
		t.Fatal(err)
	}
	text := "\ufeff" + strings.ReplaceAll(strings.TrimSpace(string(content)), "\n", "\r\n")
	ctlScript(t, clienttest.Start(t, clienttest.Options{Stores: 1}), []ctlStep{
		{args: "import -", stdin: text, stdout: "imported 3 keys\n"},
		{args: "import " + mustWriteFile(t, filepath.Join(t.TempDir(), "backup"), text), stdout: "imported 0 keys; 3 existed with the same value\n"},
	})
}
