package sharecheck

import (
	"testing"

	"odradek/core/share"
)

func TestLedgerDetectsRedelivery(t *testing.T) {
	l := newLedger()
	ack, early := l.onRequest("a", nil), l.onRequest("b", nil)
	ack.add(0, 5, 6, []int8{int8(share.AckAccept), int8(share.AckRelease)})
	ack.add(1, 5, 5, []int8{int8(share.AckAccept)})
	l.acknowledged(ack, 0, 0)
	l.acknowledged(ack, 1, 6)
	late := l.onRequest("b", nil)
	l.delivered(early, 0, 5, 5)
	l.delivered(late, 0, 6, 6)
	if l.delivered(late, 1, 5, 5); l.err != nil {
		t.Fatal("a permitted redelivery was reported:", l.err)
	}
	if l.delivered(late, 0, 4, 5); l.err == nil {
		t.Fatal("the redelivery of an accepted record was not reported")
	}
}
