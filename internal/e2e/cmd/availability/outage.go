package availability

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	// normalRun is the number of consecutive operations, each faster than slowDelay, that ends an outage.
	normalRun = 30
	// transactionAllowance covers the client's backoffs, because a transaction has to find the new leaders, and then
	// the new coordinator. franz-go may wait this long between two metadata requests.
	transactionAllowance = 5 * time.Second
	// faultLimit ends a fault from which the clients do not recover.
	faultLimit = time.Minute
)

// outage returns the time from a fault until operations were normal again, given those that ended after the fault.
func outage(done []operation, fault time.Time) (length time.Duration, over bool) {
	normal, previous := 0, fault
	for i, op := range done {
		afterFailure := i > 0 && op.number > done[i-1].number+1
		if afterFailure || op.ended.Sub(op.began) >= slowDelay || op.began.Sub(previous) >= slowDelay {
			length, normal = op.ended.Sub(fault), 0
		} else {
			normal++
		}
		if normal == normalRun {
			return length, true
		}
		previous = op.ended
	}
	return 0, false
}

func (c *cluster) recovered(fault time.Time) bool {
	for _, cl := range c.clients {
		for _, w := range workloads {
			if _, over := outage(cl.operations(w, fault), fault); !over {
				return false
			}
		}
	}
	return true
}

// awaitNormal keeps a busy machine from passing for an outage.
func (c *cluster) awaitNormal(ctx context.Context) error {
	began := time.Now()
	return c.await(ctx, pollInterval, func(context.Context) error {
		if !c.recovered(began) {
			return errors.New("the clients are slow even without a fault; repeat the check on an idle machine")
		}
		return nil
	})
}

// measureOutages prints the outages, and returns an error for each one that exceeds the target.
func (c *cluster) measureOutages(ctx context.Context, fault time.Time, target time.Duration) (missed error) {
	for ctx.Err() == nil && time.Since(fault) < faultLimit && !c.recovered(fault) {
		time.Sleep(pollInterval)
	}
	const row = "  %-12s %8s %8s %13s\n"
	fmt.Printf(row, "outage (s)", writes, commits, transactions)
	for _, cl := range c.clients {
		cells := []any{cl.name}
		for _, w := range workloads {
			length, over := outage(cl.operations(w, fault), fault)
			cell := fmt.Sprintf("%.1f", length.Seconds())
			switch {
			case over:
			case cl.failure() != nil:
				cell = "failed"
			default:
				cell = fmt.Sprintf("> %.0f", time.Since(fault).Seconds())
			}
			limit := target
			if w == transactions {
				limit += transactionAllowance
			}
			if !over || length > limit {
				missed = errors.Join(missed, fmt.Errorf("the %s of %s missed the target of %v", w, cl.name, limit))
			}
			cells = append(cells, cell)
		}
		fmt.Printf(row, cells...)
	}
	return missed
}
