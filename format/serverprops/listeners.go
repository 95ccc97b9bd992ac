package serverprops

import (
	"fmt"
	"strconv"
	"strings"
)

// Listener is an address on which a node can be reached. Host is empty if the node chooses it by itself.
type Listener struct {
	Name, Host string
	Port       uint16
}

// ControllerListener returns the address that a controller gives to the other voters
// (KafkaConfig.effectiveAdvertisedControllerListeners). ok is false if the file does not show it.
func (f Settings) ControllerListener() (l Listener, ok bool) {
	names := list(f.Get("controller.listener.names"))
	if len(names) == 0 || f.IsVariable("advertised.listeners") {
		return l, false
	}
	for _, entry := range append(list(f.Get("advertised.listeners")), list(f.Get("listeners"))...) {
		name, address, _ := strings.Cut(entry, "://")
		if !strings.EqualFold(name, names[0]) {
			continue
		}
		colon := strings.LastIndexByte(address, ':')
		host := strings.Trim(address[:max(colon, 0)], "[]")
		port, err := strconv.ParseUint(address[colon+1:], 10, 16)
		if IsWildcard(host) {
			host = ""
		}
		return Listener{Name: strings.ToUpper(name), Host: host, Port: uint16(port)}, err == nil && port > 0
	}
	return l, false
}

// IsWildcard reports whether a host stands for all interfaces, so that no other node can connect to it.
func IsWildcard(host string) bool { return host == "0.0.0.0" || host == "::" }

// QuorumServers returns the addresses in controller.quorum.bootstrap.servers.
func (f Settings) QuorumServers() []string { return list(f.Get(BootstrapServers)) }

// Address returns HOST:PORT.
func (l Listener) Address() string {
	if strings.Contains(l.Host, ":") {
		return fmt.Sprintf("[%s]:%d", l.Host, l.Port)
	}
	return fmt.Sprintf("%s:%d", l.Host, l.Port)
}
