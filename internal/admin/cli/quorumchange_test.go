package cli

import (
	"errors"
	"strings"
	"testing"

	"odradek/clientlib"
)

// quorumState returns a quorum led by node 1, whose voters last fetched at the given times. Node 3 is also an observer
// with a new disk.
func quorumState(newDisk int64, fetched ...int64) *clientlib.Quorum {
	q := &clientlib.Quorum{Leader: 1, Epoch: 4, Observers: []clientlib.QuorumReplica{{ID: 3, Directory: "new", LastFetch: newDisk}}}
	for i, at := range fetched {
		q.Voters = append(q.Voters, clientlib.QuorumReplica{ID: int32(i + 1), Directory: "old", LastFetch: at})
	}
	return q
}

// A voter that was just killed has fetched as recently as the others. The command must wait until the difference shows,
// or it could ignore the voter's new disk or remove the majority.
func TestVoterChangeWaitsForLiveness(t *testing.T) {
	c := new(voterChange)
	for _, tc := range []struct {
		q     *clientlib.Quorum
		waits bool
	}{{quorumState(-1, 10_000, 9900, 9900), true}, {quorumState(-1, 11_000, 10_900, 10_400), true},
		{quorumState(-1, 12_600, 12_500, 10_400), false}} {
		if err := c.awaitLiveness(tc.q); (err != nil) != tc.waits {
			t.Fatalf("%+v: %v", tc.q.Voters, err)
		}
	}
	for _, tc := range []struct {
		step      voterStep
		id        int32
		q         *clientlib.Quorum
		wantErr   string
		retriable bool
	}{
		{(*voterChange).remove, 2, quorumState(-1, 12_600, 12_500, 10_400),
			"no majority of the 2 remaining voters responds (not responding: 3)", false},
		{(*voterChange).remove, 1, quorumState(-1, 12_600), "the last voter", false},
		{(*voterChange).replace, 3, quorumState(-1, 12_600, 12_500, 10_400), "is not an observer", true},
		{(*voterChange).replace, 3, quorumState(12_500, 12_600, 12_500, 12_500),
			"is still running with directory ID old",
			true},
		{(*voterChange).add, 3, quorumState(12_500, 12_600, 12_500, 10_400), "quorum replace 3", false},
		{(*voterChange).add, 3, quorumState(12_500, 12_600, 12_500), "specify --address", true},
	} {
		c.id = tc.id
		if err := tc.step(c, t.Context(), nil, tc.q); err == nil || !strings.Contains(err.Error(), tc.wantErr) ||
			retriableVoterError(err) != tc.retriable {
			t.Errorf("%v, want %q", err, tc.wantErr)
		}
	}
}

// The session has no client, so a request would panic.
func TestVoterReplacementDryRun(t *testing.T) {
	var out strings.Builder
	cmd, q := quorumReplace(), quorumState(12_500, 12_600, 12_500, 10_400)
	cmd.SetErr(&out)
	c := &voterChange{id: 3, endpoints: []clientlib.ControllerEndpoint{{Address: "127.0.0.1:9093"}}}
	err := errors.Join(cmd.Flags().Set("dry-run", "true"), c.replace(t.Context(), &session{cmd: cmd}, q))
	if err != nil || !strings.Contains(out.String(), "remove voter 3 with directory ID old\ndry run: would add") {
		t.Errorf("got %q, %v", &out, err)
	}
}
