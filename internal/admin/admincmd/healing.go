package admincmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/internal/admin/subcommand"
	"odradek/internal/base/input/cmdclass"
	"odradek/node/runtime/trouble"
)

// Healing returns odradek cluster healing.
func Healing() subcommand.Command {
	cmd := &cobra.Command{
		Use: "healing", Short: "Describe the state of self-healing",
		Long: "Print the state of self-healing (off, idle, moving or paused), the reason for it, and the number of " +
			"reassignments in progress. To turn self-healing on, set the broker property self.healing.goals.",
		Example: `  odradek config alter --brokers self.healing.goals=dead-brokers,racks
  odradek cluster healing -o json`,
		Args: cobra.NoArgs,

		Annotations: cmdclass.Routine.Annotations(),
	}
	action := func(ctx context.Context, s *subcommand.Session, _ []string) error {
		cluster, err := s.Admin().Cluster(ctx)
		if err != nil {
			return err
		}
		if len(cluster.Brokers) == 0 {
			return errors.New("no broker is online: run odradek cluster health")
		}
		slices.SortFunc(cluster.Brokers, func(a, b clientlib.Broker) int { return cmp.Compare(a.ID, b.ID) })
		var h *trouble.Healing
		for i, demoted := 0, true; demoted && i < len(cluster.Brokers); i++ {
			id := cluster.Brokers[i].ID
			if h, demoted, err = healingStatus(ctx, s.Client, id); err != nil {
				return fmt.Errorf("cannot get the state of self-healing from broker %d: %w", id, err)
			}
		}
		return s.ShowInFull(h, []string{"STATE", "MOVES", "REASON"},
			[][]string{{h.State, fmt.Sprint(h.Moves), h.Reason}})
	}
	return subcommand.Command{Command: cmd, Arguments: "no arguments", Action: action}
}

func healingStatus(ctx context.Context, client *clientlib.Client,
	broker int32) (_ *trouble.Healing, demoted bool, _ error) {
	req := kmsg.NewPtrDescribeLogDirsRequest()
	req.Topics = []kmsg.DescribeLogDirsRequestTopic{} // nil would request all topics
	response, err := client.Do(ctx, clientlib.Operation{Request: req, Target: proto.Broker(broker)})
	if err != nil {
		return nil, false, err
	}
	resp := response.(*kmsg.DescribeLogDirsResponse)
	if code := errcode.Code(resp.ErrorCode); code != errcode.None {
		return nil, false, &proto.Error{Op: "DescribeLogDirs", Partition: -1, Code: code}
	}
	demoted = slices.ContainsFunc(trouble.ReportedIn(resp, broker),
		func(t trouble.Trouble) bool { return t.IsDemotion() && t.Broker == broker })
	h, err := trouble.HealingIn(resp)
	return cmp.Or(h, &trouble.Healing{State: "off",
		Reason: fmt.Sprintf("self.healing.goals is empty, or broker %d does not support it", broker)}), demoted, err
}
