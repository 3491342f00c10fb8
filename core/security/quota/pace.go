// Package quota enforces client quotas and replication throttles. Start with Table and Meter for clients, and with Pace
// for replication.
//
// See design record 25.
package quota

// bucket is a token bucket. Usage creates a debt that is repaid at the configured rate, and idle time earns limited
// credit. The debt is an amount, not a duration, so a new rate takes effect immediately. Times are in milliseconds, and
// rates are in units per second.
type bucket struct {
	debt int64 // in thousandths of a unit; negative for credit
	at   int64
}

// These limits keep products of time and rate, and sums of amounts, within 63 bits.
const (
	maxRate  = 1 << 39
	maxPause = 1 << 22
	maxDebt  = 1 << 61
)

// refill reduces the debt by the amount that the rate allows for the elapsed time. The credit is limited to maxCreditMs
// at the given rate.
func (b *bucket) refill(now, rate, maxCreditMs int64) {
	rate = min(rate, maxRate)
	elapsed := min(max(now-b.at, 0), maxPause)
	b.debt, b.at = max(b.debt-elapsed*rate, -rate*min(maxCreditMs, maxPause)), max(now, b.at)
}

func (b *bucket) spend(amount int64) { b.debt = min(b.debt+min(amount, maxDebt/1000)*1000, maxDebt) }

// wait returns the time needed to repay the debt.
func (b *bucket) wait(rate int64) int64 {
	if b.debt <= 0 {
		return 0
	}
	return (b.debt-1)/min(rate, maxRate) + 1
}

// Pace throttles a data transfer without bursts. Nothing may be sent while its token bucket has a debt, and idle time
// earns credit for at most ShareMs. Rates are in bytes per second, and 0 means unlimited.
type Pace struct {
	bucket
	nextAsk int64 // the earliest time of the next request
}

// ShareMs is the interval whose bytes Share returns. It is also the longest wait that Pace returns, because the rate
// may change.
const ShareMs = 100

// Share returns the number of bytes that the rate allows in ShareMs, which is the preferred size of one transfer.
func Share(rate int64) int64 { return max(min(rate, maxRate)*ShareMs/1000, 1) }

// portionMs determines the size of one transfer between brokers, which is the number of bytes that the rate allows in
// this time. Large responses delay produce requests, and many small ones waste CPU time.
const portionMs = 30

// Portion returns the number of bytes for the next transfer between brokers. A transfer that cannot reach its rate, for
// example because of latency, earns credit and gets up to one Share.
func (p *Pace) Portion(rate int64) int64 { return max(Share(rate)*portionMs/ShareMs, -p.debt/1000, 1) }

// Wait returns the milliseconds until the next attempt, or 0 if bytes may be sent now.
func (p *Pace) Wait(now, rate int64) int64 {
	p.Spend(now, rate, 0)
	return min(p.wait(rate), ShareMs)
}

// Ask records that a fetcher has requested bytes. Bytes are charged only when they arrive, so other fetchers would not
// be throttled in the meantime. Ask therefore delays the next request by the transfer time of these bytes, up to
// portionMs.
func (p *Pace) Ask(now, rate, bytes int64) {
	if rate > 0 && bytes > 0 {
		p.nextAsk = now + min(bytes*1000/rate, portionMs)
	}
}

// WaitBehind is like Wait for a fetcher that is queued behind the given number of others.
func (p *Pace) WaitBehind(now, rate int64, others int) int64 {
	return min(max(p.Wait(now, rate), p.nextAsk-now)+int64(others)*portionMs, ShareMs)
}

// Spend charges bytes that were transferred.
func (p *Pace) Spend(now, rate, bytes int64) {
	if rate == 0 {
		p.bucket = bucket{at: now}
		return
	}
	p.refill(now, rate, ShareMs)
	p.spend(bytes)
}
