package parse

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"regexp"
	"strings"
	"unicode"
)

var (
	// homePrefix matches ~, ~user and the variables that stand for the home folder.
	homePrefix     = regexp.MustCompile(`^(?:~([^/\\]*)|\$HOME|\$\{HOME\}|%USERPROFILE%)([/\\]|$)`)
	variablePrefix = regexp.MustCompile(`^(\$\w+|\$\{\w+\}|%\w+%)([/\\]|$)`)
)

// Path does to a path what a shell would have done: it removes quotes and a line end, and replaces ~ by the home folder. A path that
// begins with ./ stays as it is.
func Path(text string) (string, error) {
	path := unquote(strings.TrimRight(text, "\r\n"))
	if strings.ContainsFunc(path, unicode.IsControl) && !strings.HasPrefix(path, "./") {
		return "", errors.New(`the path has a control character: in YAML, put a path with backslashes in single quotes, as in 'C:\temp'`)
	}
	prefix := homePrefix.FindStringSubmatch(path)
	if prefix == nil {
		if variable := variablePrefix.FindStringSubmatch(path); variable != nil {
			return "", fmt.Errorf("%s is not replaced by its value here: write the whole path, or ./%s if that is its name", variable[1], path)
		}
		return path, nil
	}
	rest := path[len(prefix[0])-len(prefix[2]):]
	if name := prefix[1]; name != "" {
		if owner, err := user.Lookup(name); err == nil {
			return owner.HomeDir + rest, nil
		}
		return path, nil
	}
	if home, err := os.UserHomeDir(); err == nil {
		return home + rest, nil
	}
	if self, err := user.Current(); err == nil && self.HomeDir != "" {
		return self.HomeDir + rest, nil
	}
	return "", errors.New("this process has no home folder: write the whole path, such as /var/lib/raftplay")
}
