package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"odradek/internal/checks/table"
)

// selectRows returns the checks to run, in the order in which they should start. ages returns the number of commits
// since each check last passed.
func selectRows(all []table.Check, o options, ages func() map[string]int) (rows []table.Check, err error) {
	for _, name := range o.names {
		named := func(c table.Check) bool { return c.Name == name }
		i := slices.IndexFunc(all, named)
		if i < 0 {
			return nil, fmt.Errorf("no row is named %q; scripts/test --list prints the names", name)
		}
		if !slices.ContainsFunc(rows, named) {
			rows = append(rows, all[i])
		}
	}
	if len(rows) > 0 {
		return rows, nil
	}
	tier := table.Default
	if o.long {
		tier = table.Long
	}
	for _, c := range all {
		if c.Tier == tier && (c.Quick || !o.quick) {
			rows = append(rows, c)
		}
	}
	if o.long {
		sortOldestFirst(rows, ages())
	} else {
		slices.SortStableFunc(rows, func(a, b table.Check) int { return cmp.Compare(b.Takes, a.Takes) })
	}
	return rows, nil
}

// sortOldestFirst sorts checks by the number of commits since they last passed, starting with those that have never
// passed. Among checks of the same age the shortest comes first, so that a time budget covers as many as possible.
func sortOldestFirst(rows []table.Check, ages map[string]int) {
	age := func(c table.Check) int {
		if commits, ok := ages[c.Name]; ok {
			return commits
		}
		return math.MaxInt
	}
	slices.SortStableFunc(rows, func(a, b table.Check) int {
		return cmp.Or(cmp.Compare(age(b), age(a)), cmp.Compare(a.Takes, b.Takes))
	})
}
