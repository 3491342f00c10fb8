package leader

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// The bytes that wait for verification are limited, and are released with the response.
func TestPendingVerificationBytesAreLimited(t *testing.T) {
	n, rep := newNode(t)
	by := coordinator.Producer{ID: 7}
	if code := n.leader.verify(rep, "t", by, false, verifyBytesMax, pendingWrite{}); code != errcode.None {
		t.Fatal(code)
	}
	if code := n.leader.verify(rep, "t", by, false, 1, pendingWrite{}); code != errcode.NotEnoughReplicas {
		t.Errorf("a batch above the limit got %v", code)
	}
	for _, v := range n.leader.verifying.open { // any order: there is one
		n.leader.completeVerification(v, errcode.NotCoordinator)
	}
	if left := n.leader.verifying.bytes; left != 0 {
		t.Errorf("%d bytes were not released", left)
	}
}

// Kafka's coordinator returns one result for each transactional ID.
func TestVerificationNamesEachTransactionalIDOnce(t *testing.T) {
	_, rep := newNode(t)
	req, _ := packVerifications([]*verification{{rep: rep, id: "t"}, {rep: rep, id: "u"}, {rep: rep, id: "t"}})
	if got := req.(*kmsg.AddPartitionsToTxnRequest).Transactions; len(got) != 2 || len(got[0].Topics) != 2 {
		t.Errorf("the request has the transactions %+v", got)
	}
}
