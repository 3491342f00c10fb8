package scenario

import "fmt"

// QuotaOptions describes the additional clients (tenants) that are subject to quotas, and how often the quotas change.
type QuotaOptions struct {
	Every   Time // longest time between two changes; 0 disables quotas
	Tenants int
}

func (q *QuotaOptions) lines() []string {
	if q.Every == 0 {
		return nil
	}
	return []string{fmt.Sprintf("quotas every<=%s tenants=%d", q.Every, q.Tenants)}
}

// generateQuotas enables quotas in a third of the runs.
func generateQuotas(o *Options) {
	if rng := Source(o.Seed, ForQuotas); rng.IntN(3) == 0 {
		o.Quotas = QuotaOptions{Every: Pick(&rng, 200*Millisecond, 500*Millisecond), Tenants: Between(&rng, 1, 3)}
	}
}
