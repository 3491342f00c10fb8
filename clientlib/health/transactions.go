package health

import (
	"fmt"
	"time"

	"odradek/clientlib"
	"odradek/internal/base/trouble"
)

// txnGrace is how long a transaction may stay unfinished beyond its timeout before it is reported.
const txnGrace = 30 * time.Second

// Advice returns what to do about a transaction that has been open for too long, or "" if it has not. An open
// transaction blocks read_committed consumers in all its partitions.
func Advice(t *clientlib.DescribedTransaction, age time.Duration) string {
	switch {
	case age <= t.Timeout+txnGrace:
		return ""
	case t.State == "Ongoing":
		return "the transaction has exceeded its timeout; abort it with odradek txn abort " + t.ID
	}
	return "one of the transaction's partitions is offline or rejects writes; find it with odradek topic describe"
}

func (a *assessment) transactions() {
	for i := range a.Transactions {
		t := &a.Transactions[i]
		if t.Begun.IsZero() || Advice(t, a.At.Sub(t.Begun)) == "" {
			continue
		}
		next := "odradek txn describe " + t.ID
		if t.State == "Ongoing" {
			next = "odradek txn abort " + t.ID
		}
		a.add(Trouble{Urgency: Watch, Broker: -1, Key: "transaction " + t.ID, Since: t.Begun, Next: next,
			Text: fmt.Sprintf("transaction %s is stuck and blocks read_committed consumers in %s", t.ID,
				trouble.Plural(len(t.Partitions), "partition"))})
	}
}
