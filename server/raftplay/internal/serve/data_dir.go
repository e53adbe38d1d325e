package serve

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"

	"raftplay/internal/files/platform"
	"raftplay/internal/files/tempdir"
)

// dataDir returns the folder for a cluster in this process whose page is at an address, and notes which it is.
func (s *server) dataDir(page *net.TCPAddr) (string, error) {
	why := ""
	switch folder := s.o.DataDir.Path; {
	case folder != "":
		s.notes += fmt.Sprintf("the cluster's data is kept in %s\n", folder)
		return folder, nil
	case s.o.temporary:
	case isFreePort(s.o.listen): // No later start would have the same address.
		why = "; a fixed port or --data-dir keeps it"
	default:
		folder, err := createStateFolder(page)
		if err == nil {
			s.notes += fmt.Sprintf("the cluster's data is kept in %s; --temporary keeps nothing\n", folder)
			return folder, nil
		}
		why = fmt.Sprintf(", because it cannot be kept (%v); --data-dir keeps it", err)
	}
	folder, remove, err := tempdir.Create()
	if err != nil {
		return "", fmt.Errorf("cannot create a temporary folder: %w; set --data-dir", err)
	}
	s.OnClose(remove)
	s.notes += fmt.Sprintf("the cluster's data is in %s until the end%s\n", folder, why)
	return folder, nil
}

func isFreePort(address string) bool {
	_, text, _ := net.SplitHostPort(address)
	port, err := strconv.Atoi(text)
	return text == "" || err == nil && port == 0
}

// createStateFolder returns the user's folder for the cluster whose page is at an address. It fails if that cannot be written to.
func createStateFolder(page *net.TCPAddr) (string, error) {
	state, err := stateHome()
	if err != nil {
		return "", err
	}
	host := strings.ReplaceAll(page.IP.String(), ":", "-") // Windows allows no colon in a name.
	if page.IP.IsUnspecified() {
		host = "0.0.0.0" // with or without IPv6
	}
	folder := filepath.Join(state, "raftplay", fmt.Sprintf("serve-%s-%d", host, page.Port))
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return "", err
	}
	trial, err := platform.TempFile(folder)
	if err != nil {
		return "", fmt.Errorf("%s: %w", folder, errors.Unwrap(err))
	}
	return folder, trial.Close()
}

// stateHome returns the folder in which the user's programs keep their state.
func stateHome() (string, error) {
	if folder := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(folder) {
		return folder, nil
	}
	switch runtime.GOOS {
	case "windows":
		return os.UserCacheDir() // the local application data
	case "darwin":
		return os.UserConfigDir() // ~/Library/Application Support
	}
	// A user whose home folder is missing, such as that of a service, is not meant to have one. Under sudo, it may be another user's.
	home, _ := os.UserHomeDir()
	if info, err := os.Stat(home); err != nil || !info.IsDir() || !platform.IsOwn(info) {
		return "", errors.New("this user has no home folder of their own")
	}
	return filepath.Join(home, ".local", "state"), nil
}
