package classroom

import (
	"net"
	"slices"
	"strconv"
)

// Addresses returns the addresses at which other devices can reach a listener, as host:port. The one that leads to the internet is first.
func Addresses(listener net.Addr) []string {
	listening := listener.(*net.TCPAddr)
	hosts := []string{listening.IP.String()}
	if listening.IP.IsUnspecified() {
		hosts = localHosts()
	}
	addresses := make([]string, len(hosts))
	for i, host := range hosts {
		addresses[i] = net.JoinHostPort(host, strconv.Itoa(listening.Port))
	}
	return addresses
}

func localHosts() []string {
	var hosts []string
	// This sends nothing, but selects the address for a route. 192.0.2.1 is reserved for documentation.
	if conn, err := net.Dial("udp4", "192.0.2.1:9"); err == nil {
		hosts = append(hosts, conn.LocalAddr().(*net.UDPAddr).IP.String())
		_ = conn.Close()
	}
	all, _ := net.InterfaceAddrs() // Without them, the first is enough.
	for _, address := range all {
		network, ok := address.(*net.IPNet)
		if ok && network.IP.To4() != nil && network.IP.IsGlobalUnicast() && !slices.Contains(hosts, network.IP.String()) {
			hosts = append(hosts, network.IP.String())
		}
	}
	if len(hosts) == 0 {
		return []string{"127.0.0.1"}
	}
	return hosts
}
