package cli

import (
	"context"
	"fmt"

	"odradek/clientlib"
	"odradek/clientlib/lag"
)

// noGroups returns the message for an empty listing. others is the number of groups that the filter excluded.
func noGroups(others int) string {
	if others == 0 {
		return "no groups"
	}
	return fmt.Sprintf("no groups match the filter (%d in total)", others)
}

// lags returns the total lag of each group in records, by group ID. It omits groups whose lag is incomplete.
func (s *session) lags(ctx context.Context, of []clientlib.ListedGroup) (map[string]int64, error) {
	wanted := make(map[string]bool, len(of))
	for i := range of {
		wanted[of[i].ID] = true
	}
	groups, err := lag.Once(ctx, s.admin(), func(g *clientlib.ListedGroup) bool { return wanted[g.ID] })
	if err != nil {
		err = fmt.Errorf("could not fetch the lag of some groups: %w", err)
	}
	out := map[string]int64{}
	for i := range groups {
		if !groups[i].Partly {
			out[groups[i].ID] = groups[i].Lag
		}
	}
	return out, err
}
