package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/internal/base/input/cmdclass"
)

const (
	// fetchWaitMs is how long the leader holds a fetch. The leader updates the replica's last fetch time when the wait
	// ends, even if the node has died in the meantime.
	fetchWaitMs = 500
	// maxSilenceMs is the longest expected gap between two fetches of a running replica.
	maxSilenceMs       = 2000
	quorumPollInterval = 200 * time.Millisecond
)

// voterChange is the state of a command that adds, removes or replaces one voter.
type voterChange struct {
	id        int32
	directory string
	address   string
	force     bool
	endpoints []clientlib.ControllerEndpoint // saved before the voter's old directory ID is removed
	done      []voterJSON
	epoch     int32 // the epoch of the observed leader
	since     int64 // in leader time; a later fetch proves that the replica is running
}

type voterJSON struct {
	ID        int32  `json:"id"`
	Directory string `json:"directory"`
	Change    string `json:"change"` // added, removed
}

// pendingError is the reason why a change must wait. The command retries until it times out.
type pendingError string

func (n pendingError) Error() string { return string(n) }

// voterStep inspects the quorum and performs the next action. It returns nil when the change is complete.
type voterStep func(*voterChange, context.Context, *session, *clientlib.Quorum) error

func quorumAdd() *cobra.Command {
	c := new(voterChange)
	cmd := c.command(&cobra.Command{
		Use: "add NODE", Short: "Add a controller to the quorum as a voter",
		Long: "Add a controller to a dynamic quorum as a voter. First start the controller with " +
			"controller.quorum.bootstrap.servers. It joins as an observer, which gives the leader its directory ID " +
			"and address.\n\n" +
			"The command waits up to --timeout for the controller to catch up. If the node is already a voter, " +
			"nothing changes.",
		Example: `  odradek quorum add 4
  odradek quorum add 4 --address node-4:9093      # required if the leader runs Apache Kafka`,

		Annotations: cmdclass.Sensitive.Annotations(),
	}, (*voterChange).add)
	c.newVoterFlags(cmd)
	return cmd
}

func quorumRemove() *cobra.Command {
	c := new(voterChange)
	cmd := c.command(&cobra.Command{
		Use: "remove NODE", Short: "Remove a voter from the quorum",
		Long: "Remove a voter, which may be the leader, from a dynamic quorum. The node becomes an observer, and you " +
			"can then stop it.\n\n" +
			"The command fails if the node is the last voter, or if no majority of the remaining voters responds. If " +
			"the node is not a voter, nothing changes.",
		Example: `  odradek quorum remove 2`,

		Annotations: cmdclass.Destructive.Annotations(),
	}, (*voterChange).remove)
	cmd.Flags().BoolVar(&c.force, "force", false,
		"remove the voter even if a majority of the remaining voters is unreachable; metadata changes then stop "+
			"until a majority is available")
	return cmdclass.WithDryRun(cmd)
}

func quorumReplace() *cobra.Command {
	c := new(voterChange)
	cmd := c.command(&cobra.Command{
		Use: "replace NODE", Short: "Replace a voter's directory ID after the voter lost its metadata directory",
		Long: "Use this command after a voter of a dynamic quorum has lost its disk and restarted with an empty one. " +
			"It removes the old directory ID from the voter set, and adds the new one after the node has caught up. " +
			"If the command is interrupted, run it again.\n\n" +
			"In a static quorum, start the node with odradek serve --replace instead.",
		Example: `  odradek quorum replace 2`,

		Annotations: cmdclass.Destructive.Annotations(),
	}, (*voterChange).replace)
	c.newVoterFlags(cmd)
	return cmdclass.WithDryRun(cmd)
}

func (c *voterChange) newVoterFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&c.address, "address", "",
		"HOST:PORT of the node's controller listener; needed only if the quorum leader does not report that address")
	cmd.Flags().StringVar(&c.directory, "directory", "",
		"directory.id of the node; needed only if several processes use the same node ID")
}

// command sets up cmd to run step, and to retry it while it returns a retriable error.
func (c *voterChange) command(cmd *cobra.Command, step voterStep) *cobra.Command {
	cmd.Args = args(cobra.ExactArgs(1), "the node.id of a controller")
	return onCluster(cmd, func(ctx context.Context, s *session, given []string) error {
		id, err := strconv.ParseUint(strings.TrimSpace(given[0]), 10, 31)
		if err != nil {
			return usagef("invalid node.id %q: expected a number, such as 4", given[0])
		}
		c.id, c.done = int32(id), []voterJSON{}
		c.address, c.directory = strings.TrimSpace(c.address), strings.TrimSpace(c.directory)
		if _, _, err := net.SplitHostPort(c.address); err != nil && c.address != "" {
			return usagef("invalid --address %s: expected HOST:PORT, such as node-4:9093", c.address)
		}
		if err = c.execute(ctx, s, step); err != nil && len(c.done) == 0 {
			return err
		}
		var lines [][]string
		for _, v := range c.done {
			lines = append(lines, []string{strconv.Itoa(int(v.ID)), v.Directory, v.Change})
		}
		return s.show(c.done, []string{"NODE", "DIRECTORY", "CHANGE"}, lines, err)
	})
}

func (c *voterChange) execute(ctx context.Context, s *session, step voterStep) error {
	ctx, cancel := s.client.WithTimeout(ctx, cmp.Or(s.config.client.Timeout, defaultTimeout))
	defer cancel()
	var lastErr error
	for {
		q, err := s.admin().Quorum(ctx)
		if err == nil && !q.Dynamic() {
			return errors.New("the quorum is static (controller.quorum.voters), so voters cannot be changed: run " +
				"odradek cluster features upgrade kraft.version=1 to make it dynamic. To replace the disk of a " +
				"static voter, start the node with serve --replace")
		}
		if err == nil {
			err = c.awaitLiveness(&q)
		}
		if err == nil {
			err = step(c, ctx, s, &q)
		}
		switch {
		case err != nil && ctx.Err() != nil && lastErr != nil:
			return lastErr
		case !retriableVoterError(err):
			return err
		}
		lastErr = err
		select {
		case <-ctx.Done():
			return lastErr
		case <-time.After(quorumPollInterval):
		}
	}
}

// retriableVoterError reports whether a new attempt may succeed. DUPLICATE_VOTER and VOTER_NOT_FOUND are retriable,
// because an earlier attempt may have succeeded although its response was lost.
func retriableVoterError(err error) bool {
	var rejected *proto.Error
	return errors.As(err, new(pendingError)) || errors.As(err, &rejected) && slices.Contains([]errcode.Code{
		errcode.RequestTimedOut, errcode.DuplicateVoter, errcode.VoterNotFound, errcode.NotLeaderOrFollower},
		rejected.Code)
}

func (c *voterChange) voter(q *clientlib.Quorum) (clientlib.QuorumReplica, bool) {
	if i := slices.IndexFunc(q.Voters, func(r clientlib.QuorumReplica) bool { return r.ID == c.id }); i >= 0 {
		return q.Voters[i], true
	}
	return clientlib.QuorumReplica{}, false
}

// leaderTime returns the leader's clock. The leader reports the current time as its own last fetch.
func leaderTime(q *clientlib.Quorum) (now int64) {
	for _, r := range slices.Concat(q.Voters, q.Observers) {
		now = max(now, r.LastFetch)
	}
	return now
}

// isRunning reports whether a replica has fetched recently.
func (c *voterChange) isRunning(q *clientlib.Quorum, r clientlib.QuorumReplica) bool {
	return r.LastFetch >= max(c.since, leaderTime(q)-maxSilenceMs)
}

// awaitLiveness returns a pendingError until it is known for each voter whether it is running. A voter that was just
// killed still looks like the others.
func (c *voterChange) awaitLiveness(q *clientlib.Quorum) error {
	if c.epoch != q.Epoch {
		c.epoch, c.since = q.Epoch, leaderTime(q)+fetchWaitMs+1
	}
	silent := func(r clientlib.QuorumReplica) bool { return !c.isRunning(q, r) }
	if leaderTime(q) < c.since+maxSilenceMs && slices.ContainsFunc(q.Voters, silent) {
		return pendingError("timed out while checking which voters are running: retry with a longer --timeout")
	}
	return nil
}

// observers returns the directory IDs under which the node is a running observer.
func (c *voterChange) observers(q *clientlib.Quorum) (directories []string) {
	for _, r := range q.Observers {
		if r.ID == c.id && r.Directory != "" && c.isRunning(q, r) && (c.directory == "" || c.directory == r.Directory) {
			directories = append(directories, r.Directory)
		}
	}
	return directories
}

// candidate returns the directory ID and the endpoints of the new voter.
func (c *voterChange) candidate(q *clientlib.Quorum) (string, []clientlib.ControllerEndpoint, error) {
	directories, endpoints := c.observers(q), q.Endpoints[c.id]
	if len(endpoints) == 0 {
		endpoints = c.endpoints
	}
	if known := q.Endpoints[q.Leader]; c.address != "" && len(known) > 0 {
		endpoints = []clientlib.ControllerEndpoint{{Listener: known[0].Listener, Address: c.address}}
	}
	switch {
	case len(directories) == 0:
		return "", nil,
			pendingError(fmt.Sprintf("node %d is not an observer of this quorum: start it as a controller with "+
				"controller.quorum.bootstrap.servers and this cluster's ID; odradek quorum status lists the observers",
				c.id))
	case len(directories) > 1:
		return "", nil, pendingError(fmt.Sprintf("processes with the directory IDs %s all use node ID %d: stop the "+
			"duplicates, or select one with --directory", strings.Join(directories, " and "), c.id))
	case len(endpoints) == 0:
		return "", nil,
			pendingError(fmt.Sprintf("the leader does not report a controller address for node %d: check that "+
				"its process.roles includes controller; if the leader runs Apache Kafka, specify --address HOST:PORT",
				c.id))
	}
	return directories[0], endpoints, nil
}

func (c *voterChange) add(ctx context.Context, s *session, q *clientlib.Quorum) error {
	if v, isVoter := c.voter(q); isVoter {
		if others := c.observers(q); len(others) > 0 && !c.isRunning(q, v) {
			return fmt.Errorf("node %d is a voter with directory ID %s but is running with %s: if the old directory "+
				"is lost, run odradek quorum replace %d", c.id, v.Directory, others[0], c.id)
		}
		s.say("node %d is a voter", c.id)
		return nil
	}
	directory, endpoints, err := c.candidate(q)
	if err == nil && s.isDryRun() {
		s.would("add voter %d with directory ID %s", c.id, directory)
		return nil
	}
	if err == nil {
		err = s.admin().AddVoter(ctx, c.id, directory, endpoints...)
	}
	if err == nil {
		c.done = append(c.done, voterJSON{c.id, directory, "added"})
	}
	return err
}

func (c *voterChange) remove(ctx context.Context, s *session, q *clientlib.Quorum) error {
	v, isVoter := c.voter(q)
	if !isVoter {
		s.say("node %d is not a voter", c.id)
		return nil
	}
	var silent []string
	for _, r := range q.Voters {
		if r.ID != c.id && !c.isRunning(q, r) {
			silent = append(silent, strconv.Itoa(int(r.ID)))
		}
	}
	switch rest := len(q.Voters) - 1; {
	case rest == 0:
		return fmt.Errorf("node %d is the last voter: add another voter first", c.id)
	case rest-len(silent) <= rest/2 && !c.force:
		return fmt.Errorf("cannot remove node %d: no majority of the %d remaining voters responds (not responding: "+
			"%s); restart or remove those voters first", c.id, rest, strings.Join(silent, ", "))
	}
	if s.isDryRun() {
		s.would("remove voter %d with directory ID %s", c.id, v.Directory)
		return nil
	}
	err := s.admin().RemoveVoter(ctx, c.id, v.Directory)
	if err == nil {
		c.done = append(c.done, voterJSON{c.id, v.Directory, "removed"})
	}
	return err
}

func (c *voterChange) replace(ctx context.Context, s *session, q *clientlib.Quorum) error {
	v, isVoter := c.voter(q)
	switch {
	case !isVoter:
		return c.add(ctx, s, q)
	case c.isRunning(q, v) && len(c.observers(q)) == 0:
		s.say("node %d is a voter with its current directory ID", c.id)
		return nil
	case c.isRunning(q, v):
		return pendingError(fmt.Sprintf("voter %d is still running with directory ID %s: stop that process, "+
			"or give the "+
			"new process a different node.id", c.id, v.Directory))
	}
	directory, endpoints, err := c.candidate(q)
	if err == nil {
		c.endpoints, err = endpoints, c.remove(ctx, s, q)
	}
	if err == nil && s.isDryRun() {
		s.would("add voter %d with directory ID %s", c.id, directory)
		return nil
	}
	if err == nil {
		err = pendingError(fmt.Sprintf("the old directory ID of node %d was removed, "+
			"but the new one was not added yet: "+
			"run this command again", c.id))
	}
	return err
}
