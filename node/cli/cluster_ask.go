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

	"odradek/node/system"
)

// clusterSocket is where the command that runs a local cluster hears others, in its directory. Who
// may write there may ask.
const clusterSocket = "cluster.sock"

const (
	// askTime bounds one question with its answer; what it begins may take longer.
	askTime = 5 * time.Second
	// askBytes bounds a question, and an answer.
	askBytes = 64 << 10
)

// errNoCluster is the outcome of asking in a directory whose cluster does not run.
var errNoCluster = errors.New("no local cluster is running in this directory")

// clusterAsk is what odradek cluster start and stop ask of the command that runs the cluster.
type clusterAsk struct {
	Do    string `json:"do"` // start, stop
	Nodes []int  `json:"nodes"`

	answer chan clusterAnswer
}

// clusterAnswer says which processes are started, or told to end.
type clusterAnswer struct {
	Processes map[int]int `json:"processes"` // by the node's id
	Already   []int       `json:"already"`   // nodes that ran, or did not run, before
	Error     string      `json:"error,omitempty"`
}

// lockCluster sees to it that one command runs a directory's cluster, until the file is closed.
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

// reachable is a short path to the socket: the kernel takes none of more than 107 bytes.
func reachable(data string) (path string, done func(), err error) {
	dir, done, err := system.ShortPath(data)
	return filepath.Join(dir, clusterSocket), done, err
}

// listen hears other commands until the returned function is called. A cluster runs without it, too.
func (c *clusterRun) listen(ctx context.Context) (stop func()) {
	path, done, err := reachable(c.data)
	if err == nil {
		defer done()
		_ = os.Remove(filepath.Join(c.data, clusterSocket)) // of one that was killed: the lock is ours
		var l net.Listener
		if l, err = net.Listen("unix", path); err == nil {
			l.(*net.UnixListener).SetUnlinkOnClose(false) // that path is gone by then
			go c.hear(ctx, l)
			return func() { l.Close(); _ = os.Remove(filepath.Join(c.data, clusterSocket)) }
		}
	}
	fmt.Fprintf(c.log, "warning: odradek cluster start and odradek cluster stop will not work for this cluster: %v\n",
		err)
	return func() {}
}

func (c *clusterRun) hear(ctx context.Context, l net.Listener) {
	for {
		nc, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer nc.Close()
			_ = nc.SetDeadline(time.Now().Add(askTime))
			ask := &clusterAsk{answer: make(chan clusterAnswer, 1)}
			if err := json.NewDecoder(io.LimitReader(nc, askBytes)).Decode(ask); err != nil {
				return
			}
			select {
			case c.asks <- ask:
				_ = json.NewEncoder(nc).Encode(<-ask.answer)
			case <-ctx.Done():
			}
		}()
	}
}

// do starts nodes that have ended, or tells some to end.
func (c *clusterRun) do(ask *clusterAsk) clusterAnswer {
	out := clusterAnswer{Processes: map[int]int{}}
	if c.ending {
		out.Error = "the cluster is shutting down"
		return out
	}
	for _, n := range c.plan.Nodes {
		if !slices.Contains(ask.Nodes, n.ID) {
			continue
		}
		node := c.nodes[n.ID]
		runs := node != nil && !node.ended
		if runs == (ask.Do == "start") {
			out.Already = append(out.Already, n.ID)
			continue
		}
		if !runs {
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

// askCluster asks the command that runs a directory's cluster.
func askCluster(ctx context.Context, data string, ask clusterAsk) (out clusterAnswer, err error) {
	path, done, err := reachable(data)
	if err != nil {
		return out, err
	}
	defer done()
	nc, err := (&net.Dialer{Timeout: askTime}).DialContext(ctx, "unix", path)
	if system.Refused(err) || errors.Is(err, os.ErrNotExist) {
		return out, errNoCluster
	}
	if err != nil {
		return out, err
	}
	defer nc.Close()
	_ = nc.SetDeadline(time.Now().Add(askTime))
	if err := json.NewEncoder(nc).Encode(ask); err != nil {
		return out, err
	}
	if err := json.NewDecoder(io.LimitReader(nc, askBytes)).Decode(&out); err != nil {
		return out, fmt.Errorf("the process that runs the local cluster did not respond: %w", err)
	}
	if out.Error != "" {
		return out, errors.New(out.Error)
	}
	return out, nil
}
