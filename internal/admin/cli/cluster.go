package cli

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/admin/cli/admincmd"
	"odradek/internal/base/input/cmdclass"
)

func clusterCommand() *cobra.Command {
	return group("cluster", "Inspect or balance a cluster, or run a local cluster", clusterInfo(), clusterStatus(),
		clusterHealth(), clusterFeatures(), clusterBalance(), clusterMoves(), clusterElect(),
		clusterDiagnose(), wrapSubcommand(admincmd.APIVersions()), wrapSubcommand(admincmd.Healing()))
}

type clusterJSON struct {
	ID         string       `json:"id"`
	Controller int32        `json:"controller"` // -1: none is known
	Brokers    []brokerJSON `json:"brokers"`
}

type brokerJSON struct {
	ID      int32  `json:"id"`
	Address string `json:"address"`
	Rack    string `json:"rack,omitempty"`
}

func clusterInfo() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "info", Short: "List the brokers of a cluster",
		Long: "List the ID, address and rack of each online broker. If a broker is also the active controller (the " +
			"leader of the controller quorum), its role is shown as controller. Without the DESCRIBE permission on " +
			"the cluster, the command lists the brokers without roles and exits with code 4.",
		Example: `  odradek cluster info
  odradek cluster info --bootstrap broker-1:9092 -o json`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		cluster, err := s.admin().Cluster(ctx)
		if err != nil {
			return err
		}
		controller := cluster.Controller // of a cluster without ZooKeeper that is any broker
		var denied error
		if q, known, err := s.quorum(ctx); err != nil {
			if controller = -1; codeOf(err) == exitAuth {
				denied = fmt.Errorf("cannot identify the active controller: %w", err)
			}
		} else if known {
			controller = q.Leader
		}
		told := clusterJSON{cluster.ID, controller, []brokerJSON{}}
		var lines [][]string
		for _, b := range cluster.Brokers {
			told.Brokers = append(told.Brokers, brokerJSON(b))
			role := ""
			if b.ID == controller {
				role = "controller"
			}
			lines = append(lines, []string{strconv.Itoa(int(b.ID)), b.Address, b.Rack, role})
		}
		if out := s.cmd.OutOrStdout(); terminal(out) && !s.json() {
			fmt.Fprintf(out, "cluster %s\n\n", cluster.ID)
		}
		return s.show(told, []string{"ID", "ADDRESS", "RACK", "ROLE"}, lines, denied)
	})
}

// quorumPatience is how long a cluster may take to say who controls it: an election takes less.
const quorumPatience = 5 * time.Second

// quorum asks for the metadata quorum, no longer than an election takes. known is false for a
// cluster that has none, or does not tell.
func (s *session) quorum(ctx context.Context) (q clientlib.Quorum, known bool, err error) {
	ctx, cancel := s.client.WithTimeout(ctx, quorumPatience)
	defer cancel()
	q, err = s.admin().Quorum(ctx)
	if errors.Is(err, proto.ErrUnsupported) { // before Kafka 3.3, or one with ZooKeeper
		return q, false, nil
	}
	return q, true, err
}
