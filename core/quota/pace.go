// Package quota keeps streams of bytes within their rates.
package quota

// Pace spreads bytes evenly over time. What is spent is a debt that time pays off at the rate, and
// nothing more is spent meanwhile. A pause saves up for one Share, so there is no burst after it.
//
// Times are milliseconds, rates bytes a second. A rate of 0 is no bound.
type Pace struct {
	debt int64 // in thousandths of a byte; below 0: saved
	at   int64
}

const (
	// ShareMs is the time whose bytes are best spent at once, and the longest wait that is told:
	// the rate may be another one by then.
	ShareMs = 100

	// Bounds that keep the product of time and rate within 63 bits.
	rateMost  = 1 << 40
	pauseMost = 1 << 22
)

// Share returns how many bytes are best spent at once.
func Share(rate int64) int64 { return max(min(rate, rateMost)*ShareMs/1000, 1) }

// Wait returns in how many milliseconds it is worth asking again; 0: bytes may be spent now.
func (p *Pace) Wait(now, rate int64) int64 {
	if p.pay(now, rate); p.debt <= 0 {
		return 0
	}
	return min((p.debt-1)/rate+1, ShareMs)
}

// Spend enters bytes that were sent.
func (p *Pace) Spend(now, rate, bytes int64) {
	if p.pay(now, rate); rate > 0 {
		p.debt += bytes * 1000
	}
}

func (p *Pace) pay(now, rate int64) {
	if rate = min(rate, rateMost); rate == 0 {
		p.debt = 0
	}
	p.debt, p.at = max(p.debt-min(now-p.at, pauseMost)*rate, -rate*ShareMs), now
}
