package modeltest

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/producer"
)

// These types are formatted only when rapid prints the steps of a failure.
type (
	printedOp    struct{ *contract.DiskOp }
	printedEvent struct{ *contract.Event }
)

func (p printedOp) String() string { return fmt.Sprintf("%.200s", p.Append(nil)) }

func (p printedEvent) String() string { return fmt.Sprintf("%.600s", p.Append(nil)) }

func describe(e producer.Entry) string {
	return fmt.Sprintf("{epoch %d, batches %v, open %t at %d}", e.Epoch, e.Batches[:e.Count], e.Open, e.TxnFirst)
}
