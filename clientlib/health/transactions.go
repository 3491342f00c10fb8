package health

import (
	"fmt"
	"time"

	"odradek/clientlib"
	"odradek/node/runtime/trouble"
)

// late is how much longer than its timeout a transaction may be open, or be ending, before that is
// worth a word.
const late = 30 * time.Second

// Advice says what to do about a transaction that is open for too long; nothing: it is not. Until it
// ends, consumers with read_committed wait in all its partitions.
func Advice(t *clientlib.DescribedTransaction, age time.Duration) string {
	switch {
	case age <= t.Timeout+late:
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
		a.tell(Trouble{Urgency: Watch, Broker: -1, Key: "transaction " + t.ID, Since: t.Begun, Next: next,
			Text: fmt.Sprintf("transaction %s is stuck and blocks read_committed consumers in %s", t.ID,
				trouble.Plural(len(t.Partitions), "partition"))})
	}
}
