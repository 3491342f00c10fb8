// Package quota keeps what clients and replicas use within their rates.
package quota

// bucket spreads what is used evenly over time. What is spent is a debt that time pays off at the
// rate; a pause saves up, to a bound. The debt is kept as an amount, not as a time, so that another
// rate acts at once.
//
// Times are milliseconds, rates are units a second.
type bucket struct {
	debt int64 // in thousandths of a unit; below 0: saved
	at   int64
}

// Bounds that keep products of time and rate, and sums of amounts, within 63 bits.
const (
	rateMost  = 1 << 39
	pauseMost = 1 << 22
	debtMost  = 1 << 61
)

// pay lets time pass. savedMs is the time for which a pause can save up.
func (b *bucket) pay(now, rate, savedMs int64) {
	rate = min(rate, rateMost)
	pause := min(max(now-b.at, 0), pauseMost)
	b.debt, b.at = max(b.debt-pause*rate, -rate*min(savedMs, pauseMost)), max(now, b.at)
}

func (b *bucket) spend(amount int64) { b.debt = min(b.debt+min(amount, debtMost/1000)*1000, debtMost) }

// wait is how long it takes to pay the debt.
func (b *bucket) wait(rate int64) int64 {
	if b.debt <= 0 {
		return 0
	}
	return (b.debt-1)/min(rate, rateMost) + 1
}

// Pace keeps a copy within a throttle, without bursts: nothing is spent while there is a debt, and a
// pause saves up for one Share. Rates are bytes a second; 0 is no bound.
type Pace struct {
	bucket
	nextAsk int64 // before this time nobody asks for more
}

// ShareMs is the time whose bytes are best spent at once, and the longest wait that is told: the
// rate may be another one by then.
const ShareMs = 100

// Share returns how many bytes are best spent at once.
func Share(rate int64) int64 { return max(min(rate, rateMost)*ShareMs/1000, 1) }

// portionMs is the time whose bytes a copy between brokers spends at once. Producers' requests wait
// behind a large answer, and many small ones take their processors.
const portionMs = 30

// Portion returns how many bytes such a copy is to spend now. One that portions cannot keep at its
// rate, as over a long distance, saves up and gets more: a Share at most.
func (p *Pace) Portion(rate int64) int64 { return max(Share(rate)*portionMs/ShareMs, -p.debt/1000, 1) }

// Wait returns in how many milliseconds it is worth asking again; 0: bytes may be spent now.
func (p *Pace) Wait(now, rate int64) int64 {
	p.Spend(now, rate, 0)
	return min(p.wait(rate), ShareMs)
}

// Ask enters that bytes are asked for. They are spent when they come, and meanwhile others would find
// no debt: so the next one waits for as long as they take, a portion's time at most.
func (p *Pace) Ask(now, rate, bytes int64) {
	if rate > 0 && bytes > 0 {
		p.nextAsk = now + min(bytes*1000/rate, portionMs)
	}
}

// WaitBehind is Wait for one that asks, and before whom so many others do.
func (p *Pace) WaitBehind(now, rate int64, others int) int64 {
	return min(max(p.Wait(now, rate), p.nextAsk-now)+int64(others)*portionMs, ShareMs)
}

// Spend enters bytes that were sent.
func (p *Pace) Spend(now, rate, bytes int64) {
	if rate == 0 {
		p.bucket = bucket{at: now}
		return
	}
	p.pay(now, rate, ShareMs)
	p.spend(bytes)
}
