package weborigin

import (
	"bufio"
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

// SameUser reports whether a request comes over loopback from a socket that this process's user owns. Only Linux lists
// the owners of sockets, so the result is false on other systems.
func SameUser(r *http.Request) bool {
	server, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	client, err := netip.ParseAddrPort(r.RemoteAddr)
	if !ok || err != nil || !client.Addr().IsLoopback() {
		return false
	}
	// A listing can miss a socket while other sockets are being closed, so each table is read twice.
	for _, table := range []string{"tcp", "tcp6", "tcp", "tcp6"} {
		file, err := os.Open("/proc/self/net/" + table)
		if err != nil {
			continue
		}
		wide := table == "tcp6"
		owner, found := socketOwner(file, tableAddress(client, wide), tableAddress(server.AddrPort(), wide))
		_ = file.Close()
		if found {
			return owner == strconv.Itoa(os.Geteuid())
		}
	}
	return false
}

// socketOwner returns the user ID of a socket in one of the kernel's tables. It ignores a socket that is not
// established, because the kernel can list a closed one as root's.
func socketOwner(table io.Reader, local, remote string) (uid string, found bool) {
	const established = "01"
	wanted := " " + local + " " + remote + " " + established + " "
	for lines := bufio.NewScanner(table); lines.Scan(); {
		if _, rest, ok := strings.Cut(lines.Text(), wanted); ok {
			if fields := strings.Fields(rest); len(fields) > 3 { // the queues, the timer, retransmissions, the user
				return fields[3], true
			}
		}
	}
	return "", false
}

// tableAddress formats an address as in the kernel's table of IPv4 sockets, or of IPv6 sockets if wide is set.
func tableAddress(address netip.AddrPort, wide bool) (text string) {
	ip := address.Addr().Unmap()
	if wide {
		ip = netip.AddrFrom16(ip.As16())
	}
	for word := range slices.Chunk(ip.AsSlice(), 4) {
		text += fmt.Sprintf("%08X", binary.NativeEndian.Uint32(word))
	}
	return fmt.Sprintf("%s:%04X", text, address.Port())
}

// OwnerOnly restricts the pages of a loopback listener to this process's user, and to browsers that have opened the
// returned path. That path contains a random token.
func OwnerOnly(pages http.Handler, port int) (guarded http.Handler, path string) {
	token, cookieName := rand.Text(), fmt.Sprint("odradek-token-", port) // all ports of a host share their cookies
	isToken := func(text string) bool { return subtle.ConstantTimeCompare([]byte(text), []byte(token)) == 1 }
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		cookie, err := r.Cookie(cookieName)
		hasCookie := err == nil && isToken(cookie.Value)
		switch {
		case Local(r) && isToken(r.URL.Query().Get("token")):
			http.SetCookie(w, &http.Cookie{Name: cookieName, Value: token, Path: "/", HttpOnly: true,
				SameSite: http.SameSiteLaxMode})
			http.Redirect(w, r, "/", http.StatusSeeOther)
		case Local(r) && (hasCookie || SameUser(r)):
			pages.ServeHTTP(w, r)
		default:
			http.Error(w, "this console accepts only local requests of the user who started it: open the URL that "+
				"odradek console printed, with its token", http.StatusForbidden)
		}
	}), "/?token=" + token
}
