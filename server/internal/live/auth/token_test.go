package auth

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func TestATokenFileIsReadOrRefusedWithAReason(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("a file's mode means nothing here")
	}
	const good = "0123456789abcdef"
	for _, c := range []struct {
		name, content string
		mode          os.FileMode
		token         string
		warning, err  string // %s is the path
	}{
		{"with a line break", good + "\n", 0o600, good, "", ""},
		{"with a Windows line break", good + "\r\n", 0o600, good, "", ""},
		{"without a line break", good, 0o400, good, "", ""},
		{"readable by the group", good, 0o640, good, "", ""},
		{"readable by all", good, 0o644, good, "every user of this machine can read the token file %s (mode 0644): chmod o-r it", ""},
		{"writable by the group", good, 0o620, "", "", "users other than its owner can write to the token file %s (mode 0620): chmod go-w it"},
		{"writable by all", good, 0o606, "", "", "users other than its owner can write to the token file %s (mode 0606): chmod go-w it"},
		{"empty", "", 0o600, "", "", "the token in the file %s is empty"},
		{"only a line break", "\n", 0o600, "", "", "the token in the file %s is empty"},
		{"too short", "0123456789abcde\n", 0o600, "", "",
			"the token in the file %s is too short: it has 15 bytes, and fewer than 16 can be guessed"},
		{"too long", strings.Repeat("x", 5000), 0o600, "", "", "the token in the file %s is too long: it has more than 4096 bytes"},
		{"with two tokens", good + "\n" + good + "2\n", 0o600, good + " " + good + "2", "", ""},
		{"with blank lines", "\n" + good + "\r\n\r\n" + good + "2\n\n", 0o600, good + " " + good + "2", "", ""},
		{"with a bad second token", good + "\nshort\n", 0o600, "", "",
			"line 2 in the file %s is too short: it has 5 bytes, and fewer than 16 can be guessed"},
		{"much too long", strings.Repeat(good+"\n", 5000), 0o600, "", "", "the token file %s is too large: it has more than 64 KiB"},
		{"with spaces around it", " " + good + " \t\n", 0o600, good, "", ""},
		{"with a line of spaces", "  \n" + good + "\n \t\n", 0o600, good, "", ""},
		{"with a byte order mark", "\ufeff" + good + "\r\n", 0o600, good, "", ""},
		{"in UTF-16", "\xff\xfe" + strings.Join(strings.Split(good+"\r\n", ""), "\x00") + "\x00", 0o600, good, "", ""},
		{"with the line ends of an old Mac", good + "\r" + good + "2\r", 0o600, good + " " + good + "2", "", ""},
		{"copied from a chat", "\u200b" + good + "\u00a0", 0o600, good, "", ""},
		{"only invisible characters", "\u200b\n", 0o600, "", "", "the token in the file %s is empty"},
		{"with a name", "Bearer " + good, 0o600, "", "",
			"the token in the file %s holds a space or a line break: write each token on a line of its own, without a name or a comment"},
		{"with a soft hyphen", good + "\u00ad" + good, 0o600, "", "", "the token in the file %s holds an invisible character: copy it again"},
		{"in typographic quotes", "“" + good + "”", 0o600, "", "",
			"the token in the file %s holds a character that is not ASCII, such as an accented letter or a typographic quote or dash"},
		{"appended to by PowerShell", good + "\n" + strings.Join(strings.Split(good+"\r\n", ""), "\x00") + "\x00", 0o600, "", "",
			"the token file %s mixes UTF-8 and UTF-16, as after PowerShell's >>: write it again as UTF-8"},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "token")
			if err := os.WriteFile(path, []byte(c.content), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := os.Chmod(path, c.mode); err != nil { // past the umask
				t.Fatal(err)
			}
			tokens, warning, err := readFile(path)
			message := ""
			if err != nil {
				message = err.Error()
			}
			if strings.Join(tokens, " ") != c.token || warning != with(c.warning, path) || message != with(c.err, path) {
				t.Errorf("got %q, warning %q, error %q", tokens, warning, message)
			}
		})
	}
}

func with(sentence, path string) string {
	if sentence == "" {
		return ""
	}
	return fmt.Sprintf(sentence, path)
}

func TestTheErrorForAnUnreadableTokenFileContainsItsPath(t *testing.T) {
	folder := t.TempDir()
	for _, path := range []string{folder, filepath.Join(folder, "nowhere")} {
		_, err := ReadFiles(path, "", nil)
		if err == nil || !strings.HasPrefix(err.Error(), "cannot read the token file: ") || !strings.Contains(err.Error(), path) {
			t.Errorf("got %v", err)
		}
	}
}

func TestATokenGrantsOnlyItsOwnRight(t *testing.T) {
	const viewer, operator = "viewer-token-0123456", "operator-token-01234"
	both := Fixed(viewer, operator)
	for _, c := range []struct {
		tokens *Tokens
		token  string
		want   Role
	}{
		{nil, "", Operate}, {nil, "anything", Operate}, {Fixed("", ""), "", Operate},
		{both, viewer, View}, {both, operator, Operate}, {both, "", Nothing}, {both, viewer[1:], Nothing}, {both, operator + "x", Nothing},
		{Fixed(viewer, ""), "", Nothing}, {Fixed(viewer, ""), viewer, View}, {Fixed(viewer, ""), operator, Nothing},
		{Fixed("", operator), "", Nothing}, {Fixed("", operator), operator, Operate},
	} {
		if got := c.tokens.Role(c.token); got != c.want {
			t.Errorf("of %+v, %q grants %d, want %d", c.tokens.current(), c.token, got, c.want)
		}
	}
	for _, bad := range []*Tokens{
		Fixed("short", ""), Fixed("", "short"), Fixed("0123456789abcde ", ""), Fixed("", strings.Repeat("x", 5000)), Fixed(viewer, viewer),
	} {
		if err := bad.Check(); err == nil {
			t.Errorf("tokens %+v are accepted", bad.current())
		}
	}
	if err := both.Check(); err != nil {
		t.Error(err)
	}
}

func TestABearerTokenIsReadFromAHeader(t *testing.T) {
	for header, want := range map[string]string{
		"Bearer abc": "abc", "bearer abc": "abc", "Bearer  abc ": "abc", "Bearer": "", "Bearer ": "",
	} {
		if got, is := BearerToken(header); got != want || !is {
			t.Errorf("of %q: %q, %t, want %q", header, got, is, want)
		}
	}
	for _, header := range []string{"", "Basic abc", "abc"} {
		if got, is := BearerToken(header); got != "" || is {
			t.Errorf("of %q: %q, %t", header, got, is)
		}
	}
}

// reports collects what ReadFiles reports.
type reports []string

func (r *reports) add(message string, _ ...any) { *r = append(*r, message) }

func writeTokens(t *testing.T, path string, lines ...string) {
	t.Helper()
	// A new file with the same name, as editors and deployment tools write it.
	if err := os.WriteFile(path+".new", []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
}

func TestTokensAreReplacedWithoutARestart(t *testing.T) {
	const old, next, viewer = "old-token-0123456789", "next-token-0123456789", "viewer-token-0123456789"
	folder := t.TempDir()
	operators, viewers := filepath.Join(folder, "operator"), filepath.Join(folder, "viewer")
	writeTokens(t, operators, old)
	writeTokens(t, viewers, viewer)
	var said reports
	tokens, err := ReadFiles(viewers, operators, said.add)
	if err != nil {
		t.Fatal(err)
	}
	expect := func(step string, ofOld, ofNext Role, first, report string) {
		t.Helper()
		if a, b := tokens.Role(old), tokens.Role(next); a != ofOld || b != ofNext || tokens.First() != first || tokens.Role(viewer) != View {
			t.Errorf("%s: the old token grants %d and the next one %d; the first one is %s", step, a, b, tokens.First())
		}
		if len(said) > 1 || strings.Join(said, "") != report {
			t.Errorf("%s: it reports %q, want %q", step, said, report)
		}
		said = nil
	}
	expect("at first", Operate, Nothing, old, "")
	writeTokens(t, operators, old, next)
	expect("with both", Operate, Operate, old, "the token files have changed: 1 of viewers and 2 of operators are valid now")
	expect("without a change", Operate, Operate, old, "")
	writeTokens(t, operators, next)
	expect("with the next one only", Nothing, Operate, next, "the token files have changed: 1 of viewers and 1 of operators are valid now")
}

func TestAnInvalidTokenFileLeavesThePreviousTokensValid(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("a file's mode means nothing here")
	}
	const good, other = "good-token-0123456789", "other-token-0123456789"
	for name, c := range map[string]struct {
		spoil func(path string) error
		want  string
	}{
		"empty":    {func(path string) error { return os.Truncate(path, 0) }, "is empty"},
		"removed":  {os.Remove, "cannot read the token file"},
		"writable": {func(path string) error { return os.Chmod(path, 0o666) }, "chmod go-w it"},
		"a bad second line": {func(path string) error { return os.WriteFile(path, []byte(other+"\nshort\n"), 0o600) },
			"line 2 in the file"},
		"the viewer's token": {func(path string) error { return os.WriteFile(path, []byte("viewer-token-0123456789"), 0o600) },
			"every viewer would be an operator"},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			operators, viewers := filepath.Join(folder, "operator"), filepath.Join(folder, "viewer")
			writeTokens(t, operators, good)
			writeTokens(t, viewers, "viewer-token-0123456789")
			var said reports
			tokens, err := ReadFiles(viewers, operators, said.add)
			if err != nil {
				t.Fatal(err)
			}
			if err := c.spoil(operators); err != nil {
				t.Fatal(err)
			}
			for range 3 {
				if tokens.Role(good) != Operate || tokens.Role(other) != Nothing || tokens.Role("viewer-token-0123456789") != View {
					t.Error("the previous tokens are not the valid ones")
				}
			}
			if len(said) != 1 || !strings.Contains(said[0], c.want) || !strings.HasSuffix(said[0], "; the previous tokens stay valid") {
				t.Errorf("it reports %q, want one sentence with %q", said, c.want)
			}
			if problems := tokens.Problems(); !slices.Equal(problems, said) {
				t.Errorf("the problems are %q, want %q", problems, said)
			}
			writeTokens(t, operators, other)
			if tokens.Role(good) != Nothing || tokens.Role(other) != Operate || tokens.Problems() != nil {
				t.Error("the repaired file is not used")
			}
		})
	}
}
