//go:build linux

package disttest

import (
	"debug/buildinfo"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

var distFlag = flag.Bool("dist", false, "test the files of `make dist`")

// distFile returns the path of the one file in dist that matches a pattern.
func distFile(t *testing.T, pattern string) string {
	t.Helper()
	if !*distFlag {
		t.Skip("run `make dist-test`")
	}
	pattern, err := filepath.Abs(filepath.Join(repository, "dist", pattern))
	must(t, err)
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) != 1 {
		t.Fatalf("%s matches %v, %v", pattern, files, err)
	}
	return files[0]
}

// unpack returns the one folder in an archive.
func unpack(t *testing.T, archive string) string {
	t.Helper()
	folder := t.TempDir()
	name, isZip := strings.CutSuffix(filepath.Base(archive), ".zip")
	if isZip {
		run(t, folder, "unzip", "-q", archive)
	} else {
		run(t, folder, "tar", "-xf", archive)
	}
	return filepath.Join(folder, strings.TrimSuffix(name, ".tar.gz"))
}

func checkFiles(t *testing.T, folder string, names ...string) {
	t.Helper()
	for _, name := range names {
		if info, err := os.Stat(filepath.Join(folder, name)); err != nil || info.Size() == 0 {
			t.Errorf("%s is missing or empty in %s", name, folder)
		}
	}
}

func TestEveryFileHasAChecksum(t *testing.T) {
	sums := distFile(t, "SHA256SUMS")
	files, err := os.ReadDir(filepath.Dir(sums))
	must(t, err)
	if checked := strings.Count(run(t, filepath.Dir(sums), "sha256sum", "--check", sums), ": OK"); checked != len(files)-1 {
		t.Errorf("%d of %d files have a checksum", checked, len(files)-1)
	}
}

func setting(info *buildinfo.BuildInfo, key string) string {
	for _, s := range info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}

func TestEachArchiveHasTheProgramForItsSystem(t *testing.T) {
	for _, c := range []struct{ name, system, ending, program string }{
		{"linux", "linux", "tar.gz", "raftplay"}, {"macos", "darwin", "tar.gz", "raftplay"}, {"windows", "windows", "zip", "raftplay.exe"},
	} {
		for _, arch := range []string{"amd64", "arm64"} {
			folder := unpack(t, distFile(t, "*_"+c.name+"_"+arch+"."+c.ending))
			checkFiles(t, folder, "LICENSE", "README.md", "docs/install.md", "completions/raftplay.bash", "completions/raftplay.ps1")
			info := checkProgramFile(t, filepath.Join(folder, c.program), filepath.Join(folder, "licenses.txt"))
			if got := setting(info, "GOOS") + "/" + setting(info, "GOARCH"); got != c.system+"/"+arch {
				t.Errorf("%s has a program for %s", folder, got)
			}
		}
	}
}

// unameOf has the names that qemu and rpm use for processors.
var unameOf = map[string]string{"amd64": "x86_64", "arm64": "aarch64"}

func TestTheArchivesForLinuxWork(t *testing.T) {
	for arch, uname := range unameOf {
		t.Run(arch, func(t *testing.T) {
			program := []string{filepath.Join(unpack(t, distFile(t, "*_linux_"+arch+".tar.gz")), "raftplay")}
			if arch != runtime.GOARCH {
				program = slices.Insert(program, 0, "qemu-"+uname)
			}
			useProgram(t, program...)
		})
	}
}

func TestTheSiteIsComplete(t *testing.T) {
	checkFiles(t, unpack(t, distFile(t, "*_site.zip")), "index.html", "licenses.txt", "lessons/en/12-figure-8.md", ".raftplay-site")
}

// packaged is what both kinds of packages have.
var packaged = []string{
	"/usr/bin/raftplay", "/usr/lib/systemd/system/raftplay-store.service", "/etc/raftplay/store.yaml", "/usr/share/doc/raftplay/docs/operating.md",
	"/usr/share/bash-completion/completions/raftplay", "/usr/share/fish/vendor_completions.d/raftplay.fish", "/usr/share/man/man1/raftplay.1.gz",
}

func TestTheDebWorksAndItsRemovalLeavesTheData(t *testing.T) {
	deb, root := distFile(t, "*_"+runtime.GOARCH+".deb"), t.TempDir()
	dpkg := []string{"dpkg", "--root", root, "--log", os.DevNull, "--force-not-root,script-chrootless,bad-path"}
	run(t, root, "mkdir", "-p", "var/lib/dpkg", "var/lib/raftplay")
	run(t, root, append(dpkg, "--install", deb)...)
	checkFiles(t, root, append(packaged, "/usr/share/zsh/vendor-completions/_raftplay", "/usr/share/doc/raftplay/changelog.gz")...)
	program := filepath.Join(root, "usr/bin/raftplay")
	checkProgramFile(t, program, filepath.Join(root, "usr/share/doc/raftplay/copyright"))
	useProgram(t, program)
	said, _ := exec.Command(program, "store", "--config", filepath.Join(root, "etc/raftplay/store.yaml")).CombinedOutput()
	if !strings.Contains(string(said), "--id is required") {
		t.Errorf("a store with the package's settings says: %s", said)
	}

	must(t, os.WriteFile(filepath.Join(root, "var/lib/raftplay/identity.json"), []byte("data"), 0o600))
	run(t, root, append(dpkg, "--purge", "raftplay")...)
	checkFiles(t, root, "var/lib/raftplay/identity.json")
	if _, err := os.Stat(program); err == nil {
		t.Error("the program is still there")
	}
}

func TestLintianAcceptsTheDeb(t *testing.T) {
	run(t, ".", "lintian", "--allow-root", "--fail-on", "error,warning", distFile(t, "*_"+runtime.GOARCH+".deb"))
}

func TestTheManualPageHasEveryCommandAndFlagOfTheRelease(t *testing.T) {
	root := t.TempDir()
	run(t, root, "dpkg-deb", "--extract", distFile(t, "*_"+runtime.GOARCH+".deb"), root)
	manual := run(t, root, "env", "LC_ALL=C.UTF-8", "man", "--local-file", "usr/share/man/man1/raftplay.1.gz")
	released, err := os.ReadFile(filepath.Join(repository, "server/raftplay/testdata/version-0.4.0-b97bfa60/flags.txt"))
	must(t, err)
	for line := range strings.Lines(string(released)) {
		command, rest, hasFlag := strings.Cut(strings.TrimSpace(line), " --")
		if flag, _, _ := strings.Cut(rest, " "); hasFlag && flag != "without-sync" && !strings.Contains(manual, " --"+flag) { // which is hidden
			t.Errorf("the manual page lacks --%s", flag)
		}
		if !hasFlag && command != "raftplay" && !strings.Contains(manual, "\n   "+command+"\n") {
			t.Errorf("the manual page has no section for `%s`", command)
		}
	}
}

func TestTheRPMsHaveTheFilesAndDoNotOwnTheData(t *testing.T) {
	for _, uname := range unameOf {
		rpm := distFile(t, "*."+uname+".rpm")
		query := []string{"rpm", "--dbpath", t.TempDir(), "--query", "--package", rpm}
		if got, want := run(t, ".", append(query, "--queryformat", "%{version} %{arch}")...), run(t, repository, ".ci/version", "package")+" "+uname; got != want {
			t.Errorf("%s is %s, not %s", rpm, got, want)
		}
		listed := run(t, ".", append(query, "--list")...)
		for _, name := range append(packaged, "/usr/share/licenses/raftplay/licenses.txt", "/usr/share/zsh/site-functions/_raftplay") {
			if !slices.Contains(strings.Fields(listed), name) {
				t.Errorf("%s lacks %s", rpm, name)
			}
		}
		if strings.Contains(listed, "/var/") {
			t.Errorf("%s has files in /var", rpm)
		}
	}
}

// sourceFolder returns the repository's path and an empty folder for a copy of it.
func sourceFolder(t *testing.T) (source, folder string) {
	t.Helper()
	source = filepath.Dir(filepath.Dir(distFile(t, "SHA256SUMS")))
	if strings.Contains(run(t, source, ".ci/version", "commit"), " ") {
		t.Fatal("commit your changes first: this test builds the last commit")
	}
	// The page is compressed again. Go's cache is keyed by all inputs, and saves a quarter of an hour.
	t.Setenv("GOCACHE", run(t, source, "go", "env", "GOCACHE"))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	return source, t.TempDir()
}

func TestACloneInstallsAndGivesTheSameFiles(t *testing.T) {
	source, clone := sourceFolder(t)
	run(t, clone, "git", "clone", "file://"+source, ".")
	prefix := filepath.Join(t.TempDir(), "my tools")
	if said := run(t, clone, "make", "-j2", "install", "PREFIX="+prefix); !strings.Contains(said, prefix+"/bin is not on your PATH") {
		t.Errorf("make install said:\n%s", said)
	}
	useProgram(t, filepath.Join(prefix, "bin", "raftplay"))
	// As with sudo, Go is not on the PATH now.
	if said := run(t, clone, "env", "PATH="+prefix+"/bin/:/usr/bin:/bin", "make", "install", "PREFIX="+prefix); strings.Contains(said, "PATH") {
		t.Errorf("with the folder on the PATH, make install said:\n%s", said)
	}

	run(t, clone, "sh", "-c", "umask 077 && TZ=Asia/Tokyo make dist")
	run(t, clone, "diff", "dist/SHA256SUMS", filepath.Join(source, "dist", "SHA256SUMS"))
}

func TestASourceArchiveInstallsTheSameProgram(t *testing.T) {
	source, folder := sourceFolder(t)
	run(t, source, "git", "archive", "--prefix=raftplay source/", "--output", filepath.Join(folder, "source.tar"), "HEAD")
	run(t, folder, "tar", "-xf", "source.tar")
	run(t, filepath.Join(folder, "raftplay source"), "make", "-j2", "install", "PREFIX=/usr", "DESTDIR="+folder)
	checkFiles(t, folder, "usr/share/doc/raftplay/licenses.txt", "usr/share/bash-completion/completions/raftplay")
	run(t, folder, "cmp", "usr/bin/raftplay", filepath.Join(source, "bin", "raftplay"))
}
