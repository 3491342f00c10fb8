package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"odradek/internal/input/quantity"
	"odradek/node/system"
)

// clusterData is where a local cluster lies if nothing is said.
const clusterData = "odradek-cluster"

// dataFlag is what a command needs that is about the cluster in a directory.
func dataFlag(data string) string {
	if data == clusterData {
		return ""
	}
	if strings.ContainsAny(data, " \t\n'\"\\$`&|;()<>[]{}*?#~!") {
		data = "'" + strings.ReplaceAll(data, "'", `'\''`) + "'"
	}
	return " --data " + data
}

// clusterCall is what cluster start and stop are called with.
type clusterCall struct {
	cmd   *cobra.Command
	data  string
	plan  *plan
	nodes []int // all where none is named
	named bool
}

func clusterStart() *cobra.Command {
	var data string
	var set []string
	var within time.Duration
	cmd := &cobra.Command{
		Use: "start [NODE...]", Short: "Restart stopped nodes of a local cluster",
		Long: `Starts the named nodes of a local cluster, or all stopped nodes, with their existing data, IDs and
ports. The command returns when the nodes are ready.

If "odradek cluster --nodes" is no longer running, this command runs the nodes in the foreground and
stops them when you press Ctrl-C.`,
		Example: `  odradek cluster start 3
  odradek cluster start --data /tmp/five`,
	}
	cmd.Flags().StringVar(&data, "data", clusterData, "data directory of the local cluster")
	cmd.Flags().StringArrayVar(&set, "set", nil,
		"set a broker property on every node, as key=value (repeatable); applies only if the cluster is not running")
	cmd.Flags().Var(quantity.DurationFlag(&within, time.Minute), "timeout",
		"time to wait for the nodes to become ready")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, err := clusterCalled(cmd, data, args)
		if err != nil {
			return err
		}
		if err := checkSet(set); err != nil {
			return UsageError{err}
		}
		answer, err := askCluster(cmd.Context(), data, clusterAsk{Do: "start", Nodes: c.nodes})
		if errors.Is(err, errNoCluster) {
			return c.runAlone(set)
		}
		if err != nil {
			return err
		}
		if len(set) > 0 {
			fmt.Fprintln(cmd.ErrOrStderr(),
				"--set is ignored, because the cluster is already running with its own settings")
		}
		return c.awaitStarted(cmd.Context(), answer, within)
	}
	return cmd
}

func clusterStop() *cobra.Command {
	var data string
	cmd := &cobra.Command{
		Use: "stop [NODE...]", Short: "Stop nodes of a local cluster",
		Long: `Gracefully shuts down the named nodes of a local cluster, or all nodes. To restart them, run
"odradek cluster start".`,
		Example: `  odradek cluster stop 3
  odradek cluster stop --data /tmp/five`,
	}
	cmd.Flags().StringVar(&data, "data", clusterData, "data directory of the local cluster")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, err := clusterCalled(cmd, data, args)
		if err != nil {
			return err
		}
		answer, err := askCluster(cmd.Context(), data, clusterAsk{Do: "stop", Nodes: c.nodes})
		if errors.Is(err, errNoCluster) {
			return fmt.Errorf("the cluster in %s is not running", data)
		}
		if err != nil {
			return err
		}
		return c.awaitStopped(cmd.Context(), answer)
	}
	return cmd
}

// clusterCalled reads which nodes of which cluster are meant.
func clusterCalled(cmd *cobra.Command, data string, args []string) (*clusterCall, error) {
	if strings.TrimSpace(data) == "" {
		return nil, UsageError{errors.New("--data is empty; give it a value or omit it (check for an unset shell " +
			"variable)")}
	}
	p, err := readPlan(filepath.Join(data, clusterFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("there is no local cluster in %s; create one with odradek cluster --nodes 3, or point "+
			"--data to an existing one", data)
	}
	if err != nil {
		return nil, err
	}
	c := &clusterCall{cmd: cmd, data: data, plan: p, named: len(args) > 0}
	for _, arg := range args {
		for text := range strings.SplitSeq(arg, ",") {
			id, err := strconv.Atoi(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "n"))
			if err != nil || !slices.ContainsFunc(p.Nodes, func(n planNode) bool { return n.ID == id }) {
				return nil, UsageError{fmt.Errorf("%q is not a node of the cluster in %s; expected a number from "+
					"1 to %d", text, data,
					len(p.Nodes))}
			}
			c.nodes = append(c.nodes, id)
		}
	}
	if !c.named {
		for _, n := range p.Nodes {
			c.nodes = append(c.nodes, n.ID)
		}
	}
	return c, nil
}

func (c *clusterCall) say(format string, args ...any) {
	fmt.Fprintf(c.cmd.ErrOrStderr(), format+"\n", args...)
}

// runAlone runs nodes of a cluster that nobody runs.
func (c *clusterCall) runAlone(set []string) error {
	exe, err := os.Executable()
	if err != nil {
		return err
	}
	c.say("the cluster in %s was not running; running it in the foreground until you press Ctrl-C", c.data)
	if voters := min(len(c.plan.Nodes), votersMax); c.voters() <= voters/2 {
		c.say("waiting for a majority of the controllers (%d of %d); to start the other nodes, run odradek cluster "+
			"start%s in another terminal", voters/2+1, voters, dataFlag(c.data))
	}
	return runCluster(c.cmd.Context(), &clusterRun{plan: c.plan, only: c.nodes, data: c.data, set: set,
		command: []string{exe, "serve"}, out: c.cmd.OutOrStdout(), log: c.cmd.ErrOrStderr()})
}

// voters counts the controllers among the nodes that are meant.
func (c *clusterCall) voters() (n int) {
	for _, node := range c.plan.Nodes {
		if node.Controller != 0 && slices.Contains(c.nodes, node.ID) {
			n++
		}
	}
	return n
}

// awaitStarted returns when the nodes serve that were started.
func (c *clusterCall) awaitStarted(ctx context.Context, answer clusterAnswer, within time.Duration) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	if len(answer.Processes) == 0 && !c.named {
		c.say("all nodes are already running")
	}
	client := http.Client{Timeout: time.Second}
	until := time.Now().Add(within)
	for _, n := range c.plan.Nodes {
		process, started := answer.Processes[n.ID]
		if !started {
			if c.named && slices.Contains(answer.Already, n.ID) {
				c.say("node %d is already running", n.ID)
			}
			continue
		}
		log := filepath.Join(c.data, fmt.Sprintf("n%d.log", n.ID))
		for !nodeReady(ctx, &client, n.Admin) {
			switch {
			case ctx.Err() != nil:
				return fmt.Errorf("interrupted: node %d is starting, but is not ready yet", n.ID)
			case !system.Runs(process):
				return fmt.Errorf("node %d exited during startup; its log is %s, which ends with:\n%s", n.ID, log,
					tail(log))
			case time.Now().After(until):
				return fmt.Errorf("node %d is running, but is not ready after %v: %s", n.ID, within, whyNot(ctx,
					&client, n.Admin))
			}
			time.Sleep(readyEvery)
		}
		c.say("node %d is ready: process %d, clients 127.0.0.1:%d, admin http://127.0.0.1:%d, log %s", n.ID, process,
			n.Broker, n.Admin, log)
	}
	return nil
}

// whyNot is what a node tells of why it is not ready.
func whyNot(ctx context.Context, client *http.Client, port int) string {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/readyz?verbose", port), nil)
	if err != nil {
		return err.Error()
	}
	resp, err := client.Do(req)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, askBytes))
	var wrong []string
	for line := range strings.Lines(string(text)) {
		if line, ok := strings.CutPrefix(strings.TrimSpace(line), "[-]"); ok {
			wrong = append(wrong, line)
		}
	}
	return strings.Join(wrong, "; ")
}

// awaitStopped returns when the nodes are gone that were told to end.
func (c *clusterCall) awaitStopped(ctx context.Context, answer clusterAnswer) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	until := time.Now().Add(killAfter)
	for _, id := range c.nodes {
		process, told := answer.Processes[id]
		if !told {
			if c.named {
				c.say("node %d is not running", id)
			}
			continue
		}
		for system.Runs(process) {
			if ctx.Err() != nil || time.Now().After(until) {
				return fmt.Errorf("node %d was asked to stop, but is still running as process %d", id, process)
			}
			time.Sleep(readyEvery)
		}
		c.say("node %d is stopped", id)
	}
	return nil
}
