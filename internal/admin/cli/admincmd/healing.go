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
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/trouble"
)

var errNoBroker = errors.New("no broker is online: run odradek cluster health")

// Healing returns odradek cluster healing.
func Healing() subcommand.Command {
	cmd := &cobra.Command{
		Use: "healing", Short: "Describe the state of self-healing",
		Long: "Print the state of self-healing (off, idle, moving, paused or reporting), the reason for it, and " +
			"the number of reassignments in progress. To turn self-healing on, set the broker property " +
			"self.healing.goals.\n\nWith --preview, list the reassignments that self-healing would start after its " +
			"delay. While self-healing is off, the preview applies all goals.",
		Example: `  odradek config alter --brokers self.healing.goals=dead-brokers,racks
  odradek cluster healing -o json
  odradek cluster healing --preview`,
		Args: cobra.NoArgs,

		Annotations: cmdclass.Routine.Annotations(),
	}
	preview := cmd.Flags().Bool("preview", false, "list the reassignments that self-healing would start next")
	action := func(ctx context.Context, s *subcommand.Session, _ []string) error {
		if *preview {
			return previewHealing(ctx, s)
		}
		cluster, err := s.Admin().Cluster(ctx)
		if err != nil {
			return err
		}
		if len(cluster.Brokers) == 0 {
			return errNoBroker
		}
		slices.SortFunc(cluster.Brokers, func(a, b clientlib.Broker) int { return cmp.Compare(a.ID, b.ID) })
		var h *trouble.Healing
		for _, b := range cluster.Brokers {
			report, err := healingReportOf(ctx, s.Client, b.ID)
			if err != nil {
				return err
			}
			if h = report.status; !report.demoted {
				break
			}
		}
		return s.ShowInFull(h, []string{"STATE", "MOVES", "REASON"},
			[][]string{{h.State, fmt.Sprint(h.Moves), h.Reason}})
	}
	return subcommand.Command{Command: cmd, Arguments: "no arguments", Action: action}
}

// healingReport is what one broker reports about self-healing and about itself.
type healingReport struct {
	status               *trouble.Healing
	demoted, maintenance bool
}

func healingReportOf(ctx context.Context, client *clientlib.Client, broker int32) (r healingReport, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("cannot get the state of self-healing from broker %d: %w", broker, err)
		}
	}()
	req := kmsg.NewPtrDescribeLogDirsRequest()
	req.Topics = []kmsg.DescribeLogDirsRequestTopic{} // nil would request all topics
	response, err := client.Do(ctx, clientlib.Operation{Request: req, Target: proto.Broker(broker)})
	if err != nil {
		return r, err
	}
	resp := response.(*kmsg.DescribeLogDirsResponse)
	if code := errcode.Code(resp.ErrorCode); code != errcode.None {
		return r, &proto.Error{Op: "DescribeLogDirs", Partition: -1, Code: code}
	}
	for _, t := range trouble.ReportedIn(resp, broker) {
		r.demoted = r.demoted || t.IsDemotion() && t.Broker == broker
		r.maintenance = r.maintenance || t.Key == trouble.InMaintenance(broker).Key
	}
	h, err := trouble.HealingIn(resp)
	r.status = cmp.Or(h, &trouble.Healing{State: "off",
		Reason: fmt.Sprintf("self.healing.goals is empty, or broker %d does not support it", broker)})
	return r, err
}
