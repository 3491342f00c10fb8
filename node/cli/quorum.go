package cli

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/node/runtime"
)

// quorumFlags say how a node takes part in the metadata quorum.
type quorumFlags struct {
	standalone, replace, leave bool
	joins                      bool
	initial, first             string
	acceptLoss, discard        bool
}

func (f *quorumFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVar(&f.standalone, "standalone", false,
		"with new directories: be the first voter of a dynamic quorum, unless a bootstrap server knows of one")
	flags.StringVar(&f.initial, "initial-controllers", "",
		"with new directories: the first voters of a dynamic quorum, as ID@HOST:PORT:DIRECTORY-ID,…; the same on each")
	flags.BoolVar(&f.joins, "no-initial-controllers", false,
		"with new directories: join an existing quorum, and never start a new one")
	flags.StringVar(&f.first, "first-voter", "",
		"with new directories: the node of this id begins the quorum, unless a bootstrap server knows of one")
	flags.BoolVar(&f.replace, "replace", false,
		"with new directories, for a lost disk: vote for nobody until the metadata are copied")
	flags.BoolVar(&f.leave, "leave-quorum", false, "at a clean stop, have this node removed from the voters first")
	flags.BoolVar(&f.acceptLoss, "accept-data-loss", false,
		"after a restore or a lost disk: vote, lead and truncate even if committed data is lost")
	flags.BoolVar(&f.discard, "discard-metadata", false,
		"after a metadata-conflict: set this node's metadata log aside and copy the cluster's")
}

// options checks the flags against the node that they are for.
func (f *quorumFlags) options(cfg *config.Node) (q runtime.Quorum, err error) {
	q = runtime.Quorum{Standalone: f.standalone, Replaces: f.replace, Leaves: f.leave, Joins: f.joins,
		AcceptsLoss: f.acceptLoss, Discards: f.discard}
	given := slices.DeleteFunc([]bool{f.standalone, f.initial != "", f.first != "", f.replace},
		func(is bool) bool { return !is })
	switch {
	case len(given) > 1:
		return q, errors.New("--standalone, --initial-controllers, --first-voter and --replace each say how new " +
			"directories begin: give one of them")
	case f.joins && (f.standalone || f.initial != "" || f.first != ""):
		return q, errors.New("--no-initial-controllers joins an existing quorum: remove it, or remove " +
			"--standalone, --initial-controllers and --first-voter")
	case f.joins && !cfg.Quorum.Static && len(cfg.Quorum.Bootstrap) == 0:
		return q, errors.New("--no-initial-controllers needs a quorum to join: set controller.quorum.bootstrap.servers")
	case (f.standalone || f.initial != "") && !cfg.Controller:
		return q, errors.New("--standalone and --initial-controllers are for voters, and this node is no controller " +
			"by process.roles")
	case f.initial != "":
		q.Initial, err = parseInitial(f.initial, cfg)
	case f.first != "":
		id, bad := strconv.ParseUint(strings.TrimSpace(f.first), 10, 31)
		if bad != nil {
			return q, fmt.Errorf("--first-voter is %q: want the node.id of a controller", f.first)
		}
		q.First = cfg.Controller && record.NodeID(id) == cfg.NodeID
		// DNS may list only this node just now. It still must not begin a quorum in the first voter's place.
		q.Joins = q.Joins || !q.First && len(cfg.Quorum.Bootstrap) > 0
	}
	return q, err
}

// initialMax is how many voters a quorum may have.
const initialMax = 32

// parseInitial reads ID@HOST:PORT:DIRECTORY-ID, … as kafka-storage format does.
func parseInitial(text string, cfg *config.Node) (voters []image.Voter, err error) {
	for part := range strings.SplitSeq(strings.Trim(strings.TrimSpace(text), `"'`), ",") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		v, ok := parseVoter(part, cfg.ControllersListener())
		if !ok {
			return nil, fmt.Errorf("--initial-controllers: %q is not ID@HOST:PORT:DIRECTORY-ID, such as "+
				"1@node-1:9093:JEXY6aqzQY-32P5TStzaFg", part)
		}
		if slices.ContainsFunc(voters, func(o image.Voter) bool {
			return o.ID == v.ID ||
				o.DirectoryID == v.DirectoryID
		}) {
			return nil, fmt.Errorf("--initial-controllers: %s has the id or the directory of another entry", part)
		}
		voters = append(voters, v)
	}
	if len(voters) > initialMax {
		return nil, fmt.Errorf("--initial-controllers names %d voters: a quorum has %d at most", len(voters),
			initialMax)
	}
	if !slices.ContainsFunc(voters, func(v image.Voter) bool { return v.ID == cfg.NodeID }) {
		return nil, fmt.Errorf("--initial-controllers does not name node %d: one that is added later needs only "+
			"controller.quorum.bootstrap.servers", cfg.NodeID)
	}
	return voters, nil
}

func parseVoter(text, listener string) (v image.Voter, ok bool) {
	number, rest, _ := strings.Cut(text, "@")
	colon := max(strings.LastIndexByte(rest, ':'), 0)
	host, portText, badAddress := net.SplitHostPort(rest[:colon])
	id, badID := strconv.ParseUint(number, 10, 31)
	port, badPort := strconv.ParseUint(portText, 10, 16)
	directory, badDirectory := record.ParseUUID(strings.TrimPrefix(rest[colon:], ":"))
	return image.Voter{ID: record.NodeID(id), DirectoryID: directory, Max: image.KRaftDynamic,
			Endpoints: []image.VoterEndpoint{{Name: listener, Host: host, Port: uint16(port)}}},
		errors.Join(badAddress, badID, badPort, badDirectory) == nil && host != "" && len(host) <= 255 &&
			!directory.IsZero()
}
