package settings

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
)

// machineName returns this machine's fully qualified name from the hosts file, or else its host name. It does not query
// DNS, which could delay the start.
func machineName() string {
	host, err := os.Hostname()
	if err != nil || host == "" {
		return "localhost"
	}
	if strings.Contains(host, ".") {
		return host
	}
	files := net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("this check resolves host names only from the hosts file")
	}}
	addresses, _ := files.LookupHost(context.Background(), host)
	for _, address := range addresses {
		names, _ := files.LookupAddr(context.Background(), address)
		for _, name := range names {
			if name = strings.TrimSuffix(name, "."); strings.HasPrefix(name, host+".") {
				return name
			}
		}
	}
	return host
}
