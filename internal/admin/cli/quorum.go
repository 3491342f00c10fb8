package cli

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/base/input/cmdclass"
)

func quorumCommand() *cobra.Command {
	return group("quorum", "Manage the KRaft controller quorum", quorumStatus(), quorumAdd(),
		quorumRemove(), quorumReplace(), quorumUnregister())
}

type quorumJSON struct {
	Leader        int32               `json:"leader"`
	Epoch         int32               `json:"epoch"`
	HighWatermark int64               `json:"highWatermark"`
	Replicas      []quorumReplicaJSON `json:"replicas"`
}

type quorumReplicaJSON struct {
	ID           int32  `json:"id"`
	Role         string `json:"role"` // leader, voter, observer
	End          int64  `json:"end"`  // -1: unknown
	Lag          int64  `json:"lag"`  // -1: unknown
	LastFetch    int64  `json:"lastFetch"`
	LastCaughtUp int64  `json:"lastCaughtUp"`
	Directory    string `json:"directory,omitempty"` // in a dynamic quorum
}

func quorumStatus() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "status", Short: "Describe the leader, voters and observers of the controller quorum",
		Long: "List the replicas of the metadata log: the leader (the active controller), the other voters and the " +
			"observers. For each replica, print the log end offset, the lag in records, and the time since it last " +
			"fetched and since it was last caught up.",
		Example: `  odradek quorum status
  odradek quorum status -o json`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		q, err := s.admin().Quorum(ctx)
		if err != nil {
			return err
		}
		told := quorumOf(&q)
		headings := []string{"NODE", "ROLE", "LOG END", "LAG", "FETCHED", "CAUGHT UP"}
		if q.Dynamic() && terminal(s.cmd.OutOrStdout()) { // scripts get the same columns of every quorum
			headings = append(headings, "DIRECTORY")
		}
		var lines [][]string
		for _, r := range told.Replicas {
			line := []string{strconv.Itoa(int(r.ID)), r.Role, known(r.End), known(r.Lag), ago(r.LastFetch),
				ago(r.LastCaughtUp), r.Directory}
			lines = append(lines, line[:len(headings)])
		}
		if out := s.cmd.OutOrStdout(); terminal(out) && !s.json() {
			fmt.Fprintf(out, "leader %d, epoch %d, high watermark %d\n\n", q.Leader, q.Epoch, q.HighWatermark)
		}
		return s.show(told, headings, lines, nil)
	})
}

func quorumOf(q *clientlib.Quorum) quorumJSON {
	told := quorumJSON{q.Leader, q.Epoch, q.HighWatermark, []quorumReplicaJSON{}}
	end := int64(-1)
	for _, r := range q.Voters {
		if r.ID == q.Leader {
			end = r.End
		}
	}
	add := func(role string, replicas []clientlib.QuorumReplica) {
		for _, r := range replicas {
			out := quorumReplicaJSON{r.ID, role, r.End, -1, r.LastFetch, r.LastCaughtUp, ""}
			if q.Dynamic() {
				out.Directory = r.Directory
			}
			if r.ID == q.Leader && role == "voter" {
				out.Role = "leader"
			}
			if r.End >= 0 && end >= 0 {
				out.Lag = max(end-r.End, 0)
			}
			told.Replicas = append(told.Replicas, out)
		}
	}
	add("voter", q.Voters)
	add("observer", q.Observers)
	return told
}

// ago says how long a time is past; a dash for one that nobody knows.
func ago(ms int64) string {
	if ms < 0 {
		return "-"
	}
	return max(time.Since(time.UnixMilli(ms)), 0).Round(time.Millisecond).String() + " ago"
}
