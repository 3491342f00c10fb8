package health

import (
	"cmp"
	"slices"
)

// reportedProblems adds the problems that brokers have detected themselves. All of them report the same demotion.
func (a *assessment) reportedProblems() {
	seen := map[string]bool{}
	for _, t := range slices.Concat(a.reported...) {
		if !seen[t.Key] {
			seen[t.Key] = true
			a.add(t)
		}
	}
}

func isDemoted(list []Trouble, id int32) bool {
	return slices.ContainsFunc(list, func(t Trouble) bool { return t.IsDemotion() && t.Broker == id })
}

// compareTroubles orders problems by urgency. A demotion comes first, because it is the likely cause of the others.
func compareTroubles(a, b Trouble) int {
	rank := func(t *Trouble) Urgency {
		if t.IsDemotion() {
			return Now - 1
		}
		return t.Urgency
	}
	return cmp.Compare(rank(&a), rank(&b))
}
