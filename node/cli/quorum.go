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

// quorumFlags configure how a node takes part in the metadata quorum.
type quorumFlags struct {
	standalone, replace, leave bool
	joins                      bool
	initial, first             string
	acceptLoss, discard        bool
}

func (f *quorumFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVar(&f.standalone, "standalone", false,
		"with empty log directories: start a dynamic quorum as its first voter, unless a bootstrap server reports an "+
			"existing quorum")
	flags.StringVar(&f.initial, "initial-controllers", "",
		"with empty log directories: initial voters of a dynamic quorum, as ID@HOST:PORT:DIRECTORY-ID,…; use the "+
			"same list on each voter")
	flags.BoolVar(&f.joins, "no-initial-controllers", false,
		"with empty log directories: join an existing quorum, and never start a new one")
	flags.StringVar(&f.first, "first-voter", "",
		"with empty log directories: ID of the node that starts the quorum once all bootstrap servers have reported "+
			"that they are empty too")
	flags.BoolVar(&f.replace, "replace", false,
		"with empty log directories after a disk loss: do not vote until the metadata is copied")
	flags.BoolVar(&f.leave, "leave-quorum", false, "remove this controller from the quorum during graceful shutdown")
	flags.BoolVar(&f.acceptLoss, "accept-data-loss", false,
		"after a restore or a disk loss: vote, lead and truncate even if that loses committed data; once the node has "+
			"recovered, further starts ignore the flag")
	flags.BoolVar(&f.discard, "discard-metadata", false,
		"after a metadata-conflict log event: set this node's metadata log aside and copy the cluster's metadata")
}

// options validates the flags against the node's configuration.
func (f *quorumFlags) options(cfg *config.Node) (q runtime.Quorum, err error) {
	q = runtime.Quorum{Standalone: f.standalone, Replaces: f.replace, Leaves: f.leave, Joins: f.joins,
		AcceptsLoss: f.acceptLoss, Discards: f.discard}
	given := slices.DeleteFunc([]bool{f.standalone, f.initial != "", f.first != "", f.replace},
		func(is bool) bool { return !is })
	switch {
	case len(given) > 1:
		return q, errors.New("--standalone, --initial-controllers, --first-voter and --replace are mutually " +
			"exclusive; specify only one")
	case f.joins && (f.standalone || f.initial != "" || f.first != ""):
		return q, errors.New("--no-initial-controllers joins an existing quorum: remove it, or remove " +
			"--standalone, --initial-controllers and --first-voter")
	case f.joins && !cfg.Quorum.Static && len(cfg.Quorum.Bootstrap) == 0:
		return q, errors.New("--no-initial-controllers needs a quorum to join: set controller.quorum.bootstrap.servers")
	case (f.standalone || f.initial != "") && !cfg.Controller:
		return q, errors.New("--standalone and --initial-controllers apply only to controllers, but process.roles " +
			"does not include controller")
	case f.initial != "":
		q.Initial, err = parseInitial(f.initial, cfg)
	case f.first != "":
		id, bad := strconv.ParseUint(strings.TrimSpace(f.first), 10, 31)
		if bad != nil {
			return q, fmt.Errorf("invalid --first-voter %q; expected the node.id of a controller", f.first)
		}
		q.First = cfg.Controller && record.NodeID(id) == cfg.NodeID
		// DNS may resolve the bootstrap servers only to this node at the moment. A node that is not the first voter
		// must still not start a new quorum.
		q.Joins = q.Joins || !q.First && len(cfg.Quorum.Bootstrap) > 0
	}
	return q, err
}

// maxInitialVoters is the maximum number of voters in a quorum.
const maxInitialVoters = 32

// parseInitial parses a list of ID@HOST:PORT:DIRECTORY-ID as kafka-storage format does.
func parseInitial(text string, cfg *config.Node) (voters []image.Voter, err error) {
	for part := range strings.SplitSeq(strings.Trim(strings.TrimSpace(text), `"'`), ",") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		v, ok := parseVoter(part, cfg.ControllersListener())
		if !ok {
			return nil, fmt.Errorf("--initial-controllers: invalid entry %q; expected ID@HOST:PORT:DIRECTORY-ID, "+
				"such as 1@node-1:9093:JEXY6aqzQY-32P5TStzaFg", part)
		}
		if slices.ContainsFunc(voters, func(o image.Voter) bool {
			return o.ID == v.ID ||
				o.DirectoryID == v.DirectoryID
		}) {
			return nil, fmt.Errorf("--initial-controllers: %s has the same node ID or directory ID as another entry",
				part)
		}
		voters = append(voters, v)
	}
	if len(voters) > maxInitialVoters {
		return nil, fmt.Errorf("--initial-controllers lists %d voters, but a quorum can have at most %d", len(voters),
			maxInitialVoters)
	}
	if !slices.ContainsFunc(voters, func(v image.Voter) bool { return v.ID == cfg.NodeID }) {
		return nil, fmt.Errorf("--initial-controllers does not list node %d; to add this node to the quorum later, "+
			"omit the flag and set controller.quorum.bootstrap.servers", cfg.NodeID)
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
