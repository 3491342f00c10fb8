package access

import "testing"

// The expected strings are what Java's InetAddress prints for the same addresses.
func TestClientHost(t *testing.T) {
	for _, c := range []struct{ peer, host, stored string }{
		{"127.0.0.1:4242", "127.0.0.1", "/127.0.0.1"},
		{"[::ffff:10.0.0.9]:4242", "10.0.0.9", "/10.0.0.9"},
		{"[::1]:4242", "::1", "/0:0:0:0:0:0:0:1"},
		{"[2001:db8::]:1", "2001:db8::", "/2001:db8:0:0:0:0:0:0"},
		{"[2001:db8::7:1]:1", "2001:db8::7:1", "/2001:db8:0:0:0:0:7:1"},
		{"[1:2:3:4:5:6:7:8]:1", "1:2:3:4:5:6:7:8", "/1:2:3:4:5:6:7:8"},
		{"a pipe", "", "/"},
		{"[fe80::1%eth0]:4242", "fe80::1%eth0", "/fe80:0:0:0:0:0:0:1%eth0"},
	} {
		s := Subject{Principal: Anonymous(), Host: Host(c.peer)}
		if s.Host != c.host || s.ClientHost() != c.stored {
			t.Errorf("%s: host %q, want %q; stored %q, want %q", c.peer, s.Host, c.host, s.ClientHost(), c.stored)
		}
	}
	if got := Anonymous().String(); got != "User:ANONYMOUS" {
		t.Errorf("the anonymous principal is %q", got)
	}
}
