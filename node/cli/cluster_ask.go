package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"odradek/internal/base/system"
)

// clusterSocket is the control socket in a local cluster's directory. The process that runs the cluster listens on it.
// Anyone with write access to it may send requests.
const clusterSocket = "cluster.sock"

const (
	// controlTimeout bounds one request and its response. The operation that the request starts may take longer.
	controlTimeout = 5 * time.Second
	// controlMaxBytes bounds the size of a request or response.
	controlMaxBytes = 64 << 10
)

// errNoCluster means that the cluster in a directory is not running.
var errNoCluster = errors.New("no local cluster is running in this directory")

// controlRequest is what odradek cluster start and stop send to the process that runs the cluster.
type controlRequest struct {
	Do    string `json:"do"` // "start" or "stop"
	Nodes []int  `json:"nodes"`

	response chan controlResponse
}

// controlResponse lists the processes that were started or signaled to stop.
type controlResponse struct {
	Processes map[int]int `json:"processes"` // process IDs by node ID
	Already   []int       `json:"already"`   // nodes that were already in the requested state
	Error     string      `json:"error,omitempty"`
}

// lockCluster ensures that only one process runs the cluster in a directory. Closing the file releases the lock.
func lockCluster(data string) (*os.File, error) {
	dir, err := os.Open(data)
	if err != nil {
		return nil, err
	}
	if system.HeldByAnother(dir) {
		dir.Close()
		return nil, fmt.Errorf("the cluster in %s is already running; to restart its stopped nodes, run odradek "+
			"cluster start%s; for a second cluster, choose another --data", data, dataFlag(data))
	}
	return dir, nil
}

// socketPath returns a short path to the socket, because the kernel limits it to 107 bytes.
func socketPath(data string) (path string, done func(), err error) {
	dir, done, err := system.ShortPath(data)
	return filepath.Join(dir, clusterSocket), done, err
}

// listen accepts control requests until the returned function is called. If it cannot listen, the cluster still runs.
func (c *clusterRun) listen(ctx context.Context) (stop func()) {
	path, done, err := socketPath(c.data)
	if err == nil {
		defer done()
		// A killed process may have left the socket file behind. Removing it is safe, because this process holds the
		// lock.
		_ = os.Remove(filepath.Join(c.data, clusterSocket))
		var l net.Listener
		if l, err = net.Listen("unix", path); err == nil {
			l.(*net.UnixListener).SetUnlinkOnClose(false) // The short path is no longer valid at close.
			go c.acceptControl(ctx, l)
			return func() { l.Close(); _ = os.Remove(filepath.Join(c.data, clusterSocket)) }
		}
	}
	fmt.Fprintf(c.log, "warning: odradek cluster start and odradek cluster stop will not work for this cluster: %v\n",
		err)
	return func() {}
}

func (c *clusterRun) acceptControl(ctx context.Context, l net.Listener) {
	for {
		nc, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer nc.Close()
			_ = nc.SetDeadline(time.Now().Add(controlTimeout))
			req := &controlRequest{response: make(chan controlResponse, 1)}
			if err := json.NewDecoder(io.LimitReader(nc, controlMaxBytes)).Decode(req); err != nil {
				return
			}
			select {
			case c.asks <- req:
				_ = json.NewEncoder(nc).Encode(<-req.response)
			case <-ctx.Done():
			}
		}()
	}
}

// handleControl restarts nodes that have exited, or signals nodes to stop.
func (c *clusterRun) handleControl(req *controlRequest) controlResponse {
	out := controlResponse{Processes: map[int]int{}}
	if c.ending {
		out.Error = "the cluster is shutting down"
		return out
	}
	for _, n := range c.plan.Nodes {
		if !slices.Contains(req.Nodes, n.ID) {
			continue
		}
		node := c.nodes[n.ID]
		running := node != nil && !node.ended
		if running == (req.Do == "start") {
			out.Already = append(out.Already, n.ID)
			continue
		}
		if !running {
			if err := c.start(n); err != nil {
				out.Error = err.Error()
				return out
			}
			node = c.nodes[n.ID]
			node.later = true
		} else {
			node.wanted = true
			_ = node.cmd.Process.Signal(syscall.SIGTERM)
		}
		out.Processes[n.ID] = node.cmd.Process.Pid
	}
	return out
}

// sendControl sends a request to the process that runs the cluster in a directory.
func sendControl(ctx context.Context, data string, req controlRequest) (out controlResponse, err error) {
	path, done, err := socketPath(data)
	if err != nil {
		return out, err
	}
	defer done()
	nc, err := (&net.Dialer{Timeout: controlTimeout}).DialContext(ctx, "unix", path)
	if system.Refused(err) || errors.Is(err, os.ErrNotExist) {
		return out, errNoCluster
	}
	if err != nil {
		return out, err
	}
	defer nc.Close()
	_ = nc.SetDeadline(time.Now().Add(controlTimeout))
	if err := json.NewEncoder(nc).Encode(req); err != nil {
		return out, err
	}
	if err := json.NewDecoder(io.LimitReader(nc, controlMaxBytes)).Decode(&out); err != nil {
		return out, fmt.Errorf("the process that runs the local cluster did not respond: %w", err)
	}
	if out.Error != "" {
		return out, errors.New(out.Error)
	}
	return out, nil
}
