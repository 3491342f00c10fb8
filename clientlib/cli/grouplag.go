package cli

import (
	"context"
	"fmt"
	"strings"

	"odradek/clientlib"
	"odradek/clientlib/lag"
)

// noGroups says that none is to be shown; others may be there.
func noGroups(others int) string {
	if others == 0 {
		return "no groups"
	}
	return fmt.Sprintf("no groups match the filter (%d in total)", others)
}

// lagsMost is how many groups are asked how far they are behind where nobody wants to know it: a
// request for each takes its time.
const lagsMost = 500

// fewGroups reports whether a list may have the lag by itself, and says how to get it where not.
func (s *session) fewGroups(n int) bool {
	if n > lagsMost {
		s.say("odradek: lag is omitted because there are %d groups; use --lag to fetch it", n)
	}
	return n <= lagsMost
}

// lags are how far groups are behind, in records, by their ids. Those that could not be asked are left out.
func (s *session) lags(ctx context.Context, of []clientlib.ListedGroup) map[string]int64 {
	ctx, cancel := context.WithTimeout(ctx, s.config.client.Timeout)
	defer cancel()
	wanted := make(map[string]bool, len(of))
	for i := range of {
		wanted[of[i].ID] = true
	}
	groups, err := lag.Once(ctx, s.admin(), func(g *clientlib.ListedGroup) bool { return wanted[g.ID] })
	if err != nil {
		why, _, _ := strings.Cut(err.Error(), "\n")
		s.say("odradek: could not fetch the lag of some groups: %s", why)
	}
	out := map[string]int64{}
	for i := range groups {
		if !groups[i].Partly {
			out[groups[i].ID] = groups[i].Lag
		}
	}
	return out
}
