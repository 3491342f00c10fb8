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

	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
	"odradek/internal/base/system"
)

// clusterData is the default directory of a local cluster.
const clusterData = "odradek-cluster"

// dataFlag returns the shell-quoted --data flag that selects a cluster's directory, or nothing for the default
// directory.
func dataFlag(data string) string {
	if data == clusterData {
		return ""
	}
	if strings.ContainsAny(data, " \t\n'\"\\$`&|;()<>[]{}*?#~!") {
		data = "'" + strings.ReplaceAll(data, "'", `'\''`) + "'"
	}
	return " --data " + data
}

// clusterArgs holds the parsed arguments of cluster start and cluster stop.
type clusterArgs struct {
	cmd   *cobra.Command
	data  string
	plan  *plan
	nodes []int // the selected nodes; all nodes if the command line names none
	named bool
}

func clusterStart() *cobra.Command {
	var data string
	var set []string
	var timeout time.Duration
	cmd := &cobra.Command{
		Use: "start [NODE...]", Short: "Restart stopped nodes of a local cluster",
		Long: `Starts the named nodes of a local cluster, or all stopped nodes, with their existing data, IDs and
ports. The command returns when the nodes are ready.

If "odradek cluster --nodes" is no longer running, this command runs the nodes in the foreground and
stops them when you press Ctrl-C.`,
		Example: `  odradek cluster start 3
  odradek cluster start --data /tmp/five`,

		Annotations: cmdclass.Routine.Annotations(),
	}
	cmd.Flags().StringVar(&data, "data", clusterData, "data directory of the local cluster")
	cmd.Flags().StringArrayVar(&set, "set", nil,
		"set a broker property on every node, as key=value (repeatable); applies only if the cluster is not running")
	cmd.Flags().Var(quantity.DurationFlag(&timeout, time.Minute), "timeout",
		"time to wait for the nodes to become ready")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, err := parseClusterArgs(cmd, data, args)
		if err != nil {
			return err
		}
		if err := checkSet(set); err != nil {
			return UsageError{err}
		}
		response, err := sendControl(cmd.Context(), data, controlRequest{Do: "start", Nodes: c.nodes})
		if errors.Is(err, errNoCluster) {
			return c.runInForeground(set)
		}
		if err != nil {
			return err
		}
		if len(set) > 0 {
			fmt.Fprintln(cmd.ErrOrStderr(),
				"--set is ignored, because the cluster is already running with its own settings")
		}
		return c.awaitStarted(cmd.Context(), response, timeout)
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

		Annotations: cmdclass.Sensitive.Annotations(),
	}
	cmd.Flags().StringVar(&data, "data", clusterData, "data directory of the local cluster")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, err := parseClusterArgs(cmd, data, args)
		if err != nil {
			return err
		}
		response, err := sendControl(cmd.Context(), data, controlRequest{Do: "stop", Nodes: c.nodes})
		if errors.Is(err, errNoCluster) {
			return fmt.Errorf("the cluster in %s is not running", data)
		}
		if err != nil {
			return err
		}
		return c.awaitStopped(cmd.Context(), response)
	}
	return cmd
}

// parseClusterArgs determines the cluster and the nodes that the arguments select.
func parseClusterArgs(cmd *cobra.Command, data string, args []string) (*clusterArgs, error) {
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
	c := &clusterArgs{cmd: cmd, data: data, plan: p, named: len(args) > 0}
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

func (c *clusterArgs) printf(format string, args ...any) {
	fmt.Fprintf(c.cmd.ErrOrStderr(), format+"\n", args...)
}

// runInForeground runs the nodes in this process's foreground, when the cluster is not running.
func (c *clusterArgs) runInForeground(set []string) error {
	exe, err := os.Executable()
	if err != nil {
		return err
	}
	c.printf("the cluster in %s was not running; running it in the foreground until you press Ctrl-C", c.data)
	if voters := min(len(c.plan.Nodes), votersMax); c.voters() <= voters/2 {
		c.printf("waiting for a majority of the controllers (%d of %d); to start the other nodes, run odradek cluster "+
			"start%s in another terminal", voters/2+1, voters, dataFlag(c.data))
	}
	return runCluster(c.cmd.Context(), &clusterRun{plan: c.plan, only: c.nodes, data: c.data, set: set,
		command: []string{exe, "serve"}, out: c.cmd.OutOrStdout(), log: c.cmd.ErrOrStderr()})
}

// voters counts the controllers among the selected nodes.
func (c *clusterArgs) voters() (n int) {
	for _, node := range c.plan.Nodes {
		if node.Controller != 0 && slices.Contains(c.nodes, node.ID) {
			n++
		}
	}
	return n
}

// awaitStarted waits until the started nodes are ready.
func (c *clusterArgs) awaitStarted(ctx context.Context, response controlResponse, timeout time.Duration) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	if len(response.Processes) == 0 && !c.named {
		c.printf("all nodes are already running")
	}
	client := http.Client{Timeout: time.Second}
	until := time.Now().Add(timeout)
	for _, n := range c.plan.Nodes {
		process, started := response.Processes[n.ID]
		if !started {
			if c.named && slices.Contains(response.Already, n.ID) {
				c.printf("node %d is already running", n.ID)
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
				return fmt.Errorf("node %d is running, but is not ready after %v: %s", n.ID, timeout,
					notReadyReason(ctx,
						&client, n.Admin))
			}
			time.Sleep(readyEvery)
		}
		c.printf("node %d is ready: process %d, clients 127.0.0.1:%d, console http://127.0.0.1:%d, log %s", n.ID,
			process, n.Broker, n.Admin, log)
	}
	return nil
}

// notReadyReason returns the failed checks from a node's /readyz?verbose.
func notReadyReason(ctx context.Context, client *http.Client, port int) string {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/readyz?verbose", port), nil)
	if err != nil {
		return err.Error()
	}
	resp, err := client.Do(req)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, controlMaxBytes))
	var failed []string
	for line := range strings.Lines(string(text)) {
		if line, ok := strings.CutPrefix(strings.TrimSpace(line), "[-]"); ok {
			failed = append(failed, line)
		}
	}
	return strings.Join(failed, "; ")
}

// awaitStopped waits until the signaled nodes have exited.
func (c *clusterArgs) awaitStopped(ctx context.Context, response controlResponse) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	until := time.Now().Add(killAfter)
	for _, id := range c.nodes {
		process, signaled := response.Processes[id]
		if !signaled {
			if c.named {
				c.printf("node %d is not running", id)
			}
			continue
		}
		for system.Runs(process) {
			if ctx.Err() != nil || time.Now().After(until) {
				return fmt.Errorf("node %d was asked to stop, but is still running as process %d", id, process)
			}
			time.Sleep(readyEvery)
		}
		c.printf("node %d is stopped", id)
	}
	return nil
}
