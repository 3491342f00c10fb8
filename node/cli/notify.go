package cli

import (
	"net"
	"os"
	"time"
)

// systemdStartTimeout is how long systemctl start waits for a node. A node that takes longer to recover, or waits for a
// majority of the controllers, is reported to systemd as started. An operator who starts three machines in sequence
// must get the prompt back after the first.
const systemdStartTimeout = 10 * time.Second

// notify sends a state to systemd if the unit has Type=notify. It ignores errors, because nothing may be listening.
func notify(state string) {
	path := os.Getenv("NOTIFY_SOCKET")
	if path == "" {
		return
	}
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		return
	}
	defer conn.Close()
	_, _ = conn.Write([]byte(state))
}

// notifyStart notifies systemd after a delay that the node is starting, and what it is waiting for. Call the returned
// function when the node is ready.
func notifyStart(delay time.Duration, status func() string) (ready func()) {
	timer := time.AfterFunc(delay, func() { notify("READY=1\nSTATUS=" + status()) })
	return func() {
		timer.Stop()
		notify("READY=1\nSTATUS=serves")
	}
}
