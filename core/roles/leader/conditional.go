package leader

import (
	"fmt"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/replica"
)

// checkCondition decides whether a conditional batch may be appended now. A batch with a producer
// ID is rejected, because deduplication or transaction verification could place it at another offset.
func checkCondition(rep *replica.Replica, p *api.ProducePartition, acks int16) (errcode.Code, string) {
	if p.Batch.Idempotent() {
		return errcode.InvalidRequest, "a conditional append must not have a producer ID"
	}
	if code := rep.CanAppend(acks); code != errcode.None {
		return code, ""
	}
	if end := rep.Ends.Log; end != p.ExpectedOffset {
		return errcode.OffsetOutOfRange, fmt.Sprintf("the conditional append expects the log end offset %d, but it "+
			"is %d", p.ExpectedOffset, end)
	}
	return errcode.None, ""
}
