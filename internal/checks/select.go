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
	if o.list && o.selections() == 0 {
		return all, nil
	}
	rows = slices.DeleteFunc(slices.Clone(all), func(c table.Check) bool { return !o.selects(c) })
	if o.long {
		sortOldestFirst(rows, ages())
	} else {
		slices.SortStableFunc(rows, func(a, b table.Check) int {
			return cmp.Or(cmp.Compare(startGroup(a), startGroup(b)), cmp.Compare(b.Takes, a.Takes))
		})
	}
	return rows, nil
}

// startGroup puts the heavy rows last, because fewer rows can run beside them.
func startGroup(c table.Check) int {
	switch c.Load {
	case table.Heavy:
		return 1
	case table.Alone:
		return 2
	}
	return 0
}

func (o options) selects(c table.Check) bool {
	switch {
	case o.quick:
		return c.Quick
	case o.all:
		return c.Tier == table.Default || c.Tier == table.Full
	case o.rest:
		return c.Tier == table.Full
	case o.gate:
		return c.Gate
	case o.long:
		return c.Tier == table.Long
	}
	return c.Tier == table.Default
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
