package parse

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strings"
)

// addressBytesMax leaves room for the longest name in the DNS.
const addressBytesMax = 300

var (
	scheme   = regexp.MustCompile(`(?i)^(https?|tcp|grpc)://`)
	hostName = regexp.MustCompile(`^[\pL\pN._-]*$`)
	digits   = regexp.MustCompile(`^\d+$`)
)

// ListenAddress returns the host:port in a text, which may be a URL without a path. An empty host stands for all addresses of the
// machine, and port 0 for a free port. Host and port stay as they were typed, because the ID of a cluster depends on them.
func ListenAddress(text string) (string, error) {
	text = Plain(text)
	if len(text) > addressBytesMax {
		return "", fmt.Errorf("an address has at most %d bytes", addressBytesMax)
	}
	address := strings.TrimRight(scheme.ReplaceAllString(text, ""), "/")
	if scheme.MatchString(text) && !strings.Contains(address, "%25]") {
		address = strings.Replace(address, "%25", "%", 1) // as a URL writes the zone of an IPv6 address
	}
	notHostPort := func(advice string) error { return fmt.Errorf("%q is not of the form host:port%s", text, advice) }
	host, port, err := net.SplitHostPort(address)
	_, notIP := netip.ParseAddr(host)
	switch ip, _ := netip.ParseAddr(strings.Trim(address, "[]")); {
	case strings.Contains(address, "@"):
		return "", errors.New("an address has no user or password: write host:port, such as 10.0.0.1:7000")
	case digits.MatchString(address):
		return "", notHostPort(": name the host too, as in 127.0.0.1:" + address)
	case err != nil && ip.Is6():
		return "", notHostPort(": an IPv6 address needs brackets and a port, as in [::1]:7000")
	case address != "" && hostName.MatchString(address):
		return "", notHostPort(": name the port too, as in " + address + ":7000")
	case err != nil, strings.ContainsAny(port, "/, "), notIP != nil && !hostName.MatchString(host):
		return "", notHostPort(", such as 10.0.0.1:7000")
	}
	if _, err := net.LookupPort("tcp", port); err != nil {
		return "", noPort(text, host)
	}
	return address, nil
}

// Address is ListenAddress for an address to connect to.
func Address(text string) (string, error) {
	address, err := ListenAddress(text)
	if err != nil {
		return "", err
	}
	host, port, _ := net.SplitHostPort(address)
	if host == "" {
		return "", fmt.Errorf("%q must name the host, as in 10.0.0.1%s", address, address)
	}
	if number, _ := net.LookupPort("tcp", port); number == 0 {
		return "", noPort(address, host)
	}
	return address, nil
}

func noPort(address, host string) error {
	return fmt.Errorf("%q has no port from 1 to 65535, as in %s", address, net.JoinHostPort(cmp.Or(host, "127.0.0.1"), "7000"))
}

// Addresses returns the addresses to connect to in a List.
func Addresses(text string) ([]string, error) {
	addresses := List(text)
	for i, item := range addresses {
		var err error
		if addresses[i], err = Address(item); err != nil {
			return nil, err
		}
	}
	return addresses, nil
}

// AsksForTLS reports whether a text has an address with https://, which must not be used without TLS.
func AsksForTLS(text string) bool { return strings.Contains(strings.ToLower(Plain(text)), "https://") }
