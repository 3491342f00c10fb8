package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"odradek/disk/archive"
	"odradek/internal/base/input/quantity"
	"odradek/sim"
	"odradek/sim/cli/shrink"
	"odradek/sim/cluster"
)

// saveFlags holds --save and --disks-at.
type saveFlags struct {
	dir        string
	disksAt    time.Duration
	hasDisksAt bool
}

func (s *saveFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&s.dir, "save", "", "save each node's flight recording, for odradek replay, and its disk, "+
		"for odradek dump,\nto this new or empty directory")
	cmd.Flags().Var(quantity.DurationFlag(&s.disksAt, 0), "disks-at",
		"with --save, save the disks at this virtual time, such as 2.5s (default: the end of the run)")
}

// check validates the flags before the run, and creates the directory.
func (s *saveFlags) check(cmd *cobra.Command, isSingleRun bool) error {
	s.hasDisksAt = cmd.Flags().Changed("disks-at")
	switch {
	case !cmd.Flags().Changed("save") && !s.hasDisksAt:
		return nil
	case !isSingleRun:
		return errors.New("--save and --disks-at apply to a single run: find a failing seed without them, and then " +
			"save it with --seed N --save DIR")
	case s.dir == "":
		return errors.New("no directory to save to: specify one with --save DIR")
	case s.disksAt < 0:
		return fmt.Errorf("invalid --disks-at %s: must be a time since the start of the run, such as 2.5s", s.disksAt)
	}
	if err := os.MkdirAll(s.dir, 0o755); err != nil {
		return fmt.Errorf("cannot create the directory of --save: %w", err)
	}
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return fmt.Errorf("--save: %w", err)
	}
	if len(entries) > 0 {
		return fmt.Errorf("--save %s: the directory is not empty, and the files of two runs must not mix; remove it, "+
			"or name another one", s.dir)
	}
	return nil
}

// capture returns the value of sim.Config.Capture.
func (s *saveFlags) capture() *cluster.Capture {
	switch {
	case s.dir == "":
		return nil
	case s.hasDisksAt:
		return &cluster.Capture{DisksAt: sim.Time(s.disksAt)}
	}
	return &cluster.Capture{DisksAt: cluster.EndOfRun}
}

// write saves what a run has captured, if anything.
func (s *saveFlags) write(c *cluster.Capture, r *sim.Result) error {
	if c == nil {
		return nil
	}
	if s.hasDisksAt && c.DisksAt > r.Virtual+sim.Millisecond/2 { // reports round times to milliseconds
		return UsageError{fmt.Errorf("--disks-at %s is after the end of the run at %s, so nothing was saved; choose "+
			"an earlier time, or omit the flag to save the final disks", s.disksAt, shrink.Clock(r.Virtual))}
	}
	err := writeCluster(s.dir, c)
	if err == nil && c.Peer != nil {
		err = writeCluster(filepath.Join(s.dir, sim.PeerName), c.Peer)
	}
	if err != nil {
		return fmt.Errorf("--save: %w", err)
	}
	return nil
}

// writeCluster writes the directory node-ID and the file node-ID.odr for each node.
func writeCluster(dir string, c *cluster.Capture) error {
	for i := range c.Nodes {
		n, root := &c.Nodes[i], filepath.Join(dir, fmt.Sprint("node-", i+1))
		if err := writeDisk(root, n.Files); err != nil {
			return err
		}
		if len(n.Chunks) == 0 { // it has never started, or has only run an earlier release
			continue
		}
		var packed []byte
		for j, chunk := range n.Chunks {
			if n.Running && j == len(n.Chunks)-1 {
				packed = archive.PackLive(packed, chunk)
			} else {
				packed = archive.Pack(packed, chunk)
			}
		}
		if err := os.WriteFile(root+".odr", packed, 0o644); err != nil {
			return err
		}
	}
	return nil
}

func writeDisk(root string, files []cluster.File) error {
	err := os.MkdirAll(root, 0o755)
	for i := 0; i < len(files) && err == nil; i++ {
		if path := filepath.Join(root, files[i].Path); files[i].IsDir {
			err = os.Mkdir(path, 0o755)
		} else {
			err = os.WriteFile(path, files[i].Data, 0o644)
		}
	}
	return err
}

// printDebugCommands prints the commands that save a run, unless it is being saved, and that examine the saved files.
func (f *flags) printDebugCommands(out io.Writer, r *sim.Result) {
	switch at := r.Position; {
	case r.Outcome == sim.OK:
		fmt.Fprintln(out, "debug:")
	case at.Event == 0:
		fmt.Fprintf(out, "debug: the run failed at %s\n", shrink.Clock(r.Virtual))
	case at.IsOver:
		fmt.Fprintf(out, "debug: the run failed at %s, while node %d (n%d) was down or recovering after its event %d\n",
			shrink.Clock(r.Virtual), at.Node, at.Node-1, at.Event)
	default:
		fmt.Fprintf(out, "debug: the run failed at %s, at event %d of node %d (n%d)\n", shrink.Clock(r.Virtual),
			at.Event, at.Node, at.Node-1)
	}
	dir := f.save.dir
	if dir == "" {
		if dir = fmt.Sprint("seed-", f.seed); f.edit != "" {
			dir = fmt.Sprint("shrunk-", f.seed)
		}
		fmt.Fprintf(out, "  %s --save %s\n", f.again(f.seed)+f.edited(), dir)
	}
	replayer, dumper := programName(os.Args[0]), programName(os.Args[0])
	if f.drawn.Release != nil { // the program is a temporary file of scripts/releases
		replayer, dumper = "odradek", "odradek"
	} else if !f.isFullBinary {
		dumper = "odradek"
	}
	nodes := quoted(filepath.Join(dir, r.Position.Cluster, "node-"))
	fmt.Fprintf(out, "  %s replay %s*.odr\n", replayer, nodes)
	if at := r.Position; at.Event > 0 {
		fmt.Fprintf(out, "  %s replay %s*.odr --node %d --event %d\n", replayer, nodes, at.Node, at.Event)
	}
	fmt.Fprintf(out, "  %s dump %s%d\n", dumper, nodes, max(r.Position.Node, 1))
}
