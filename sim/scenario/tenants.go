package scenario

import "fmt"

// QuotaOptions say who shares a world with its clients, and how often their quotas change.
type QuotaOptions struct {
	Every   Time // longest time between two changes; 0: there are no quotas
	Tenants int
}

func (q *QuotaOptions) lines() []string {
	if q.Every == 0 {
		return nil
	}
	return []string{fmt.Sprintf("quotas every<=%s tenants=%d", q.Every, q.Tenants)}
}

// drawQuotas gives a third of the worlds quotas.
func drawQuotas(o *Options) {
	if rng := Source(o.Seed, ForQuotas); rng.IntN(3) == 0 {
		o.Quotas = QuotaOptions{Every: Pick(&rng, 200*Millisecond, 500*Millisecond), Tenants: Between(&rng, 1, 3)}
	}
}
