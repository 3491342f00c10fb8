package coordinator

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/security/access"
)

// create adds an ID of 1,000 bytes, and reports whether the budget has admitted it.
func create(m *Memory, host, clientID, id string) bool {
	r := &Request{ClientID: clientID, Subject: access.Subject{Host: host}}
	return m.Spend(&In{}, r, id, &Out{}, func() { m.Grow(id, 1000) })
}

// word returns a different word of letters for each number.
func word(i int) string {
	return string([]byte{'x', 'a' + byte(i/676), 'a' + byte(i/26%26), 'a' + byte(i%26)})
}

func TestBystandersOfAFloodAreAdmitted(t *testing.T) {
	for _, c := range []struct {
		name            string
		flooder         func(i int) (host, clientID string)
		host, bystander string
	}{
		{"five hosts with a default client ID", func(i int) (string, string) { return fmt.Sprint(i % 5), "rdkafka" },
			"other", "rdkafka"},
		{"random group IDs in the client ID", func(i int) (string, string) { return "a", "consumer-" + word(i) + "-1" },
			"a", "billing"},
		{"UUIDs in the client ID", func(i int) (string, string) { return "a", fmt.Sprintf("consumer-%x0-1", i) },
			"a", "consumer-billing-1"},
	} {
		m := NewMemory(&Budget{Share: 1_000_000})
		for i := range 5000 {
			host, clientID := c.flooder(i)
			create(m, host, clientID, word(i))
		}
		if m.Bytes() > 1_250_000 {
			t.Errorf("%s: the flood has taken %d bytes", c.name, m.Bytes())
		}
		for i := range 10 {
			if !create(m, c.host, c.bystander, fmt.Sprint("new-", i)) {
				t.Errorf("%s: ID %d of the bystander is rejected", c.name, i)
			}
		}
	}
}

func TestTheLargestRejectedClientIsNamed(t *testing.T) {
	budget := &Budget{Share: 1_000_000}
	m := NewMemory(budget)
	ids := 0
	for _, clientID := range []string{"flood", "billing"} {
		for ids++; create(m, "host", clientID, word(ids)); ids++ {
		}
	}
	if got := budget.Rejects(0); got != "client ID flood at host" {
		t.Errorf("the budget names %q", got)
	}
	later := &In{Mono: RecentRejectionMs * 1_000_000} // The flood has ended.
	m.Spend(later, &Request{ClientID: "billing", Subject: access.Subject{Host: "host"}}, "new", &Out{}, func() {})
	if got := budget.Rejects(RecentRejectionMs); got != "client ID billing at host" {
		t.Errorf("after the flood, the budget names %q", got)
	}
}

func TestAccountsMatchTheReservations(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		budget := &Budget{Share: rapid.Int64Range(1, 20_000).Draw(t, "share")}
		m, sizes := NewMemory(budget), map[string]int64{}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			id := word(rapid.IntRange(0, 5).Draw(t, "id"))
			switch rapid.IntRange(0, 4).Draw(t, "step") {
			case 0:
				m.Remove(id, sizes[id])
				delete(sizes, id)
			case 1:
				change := rapid.Int64Range(-sizes[id], 2000).Draw(t, "change")
				m.Grow(id, change)
				sizes[id] += change
			default:
				if create(m, "host", word(rapid.IntRange(0, 2).Draw(t, "client")), id) {
					sizes[id] += 1000
				}
			}
			var reserved, inAccounts int64
			for _, r := range m.reservations { // any order
				reserved += max(r.growth, 0)
			}
			for _, bytes := range budget.accounts { // any order
				inAccounts += bytes
			}
			if budget.reserved != reserved || inAccounts != 4*reserved || reserved > budget.used {
				t.Fatalf("%d bytes are reserved, but the budget is %+v", reserved, budget)
			}
		}
		if m.Release(); budget.used != 0 || budget.reserved != 0 || len(budget.accounts) != 0 {
			t.Fatalf("after the release, the budget is %+v", budget)
		}
	})
}
