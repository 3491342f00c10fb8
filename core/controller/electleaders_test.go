package controller

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/request"
)

func electionResults(resp kmsg.Response) (text string) {
	for _, t := range resp.(*kmsg.ElectLeadersResponse).Topics {
		text += t.Topic + ":"
		for _, p := range t.Partitions {
			text += fmt.Sprintf(" %d=%d", p.Partition, p.ErrorCode)
		}
		text += ";"
	}
	return text
}

func TestElectLeadersMirrorsTheRequest(t *testing.T) {
	w := newWorld(t, true)
	w.up(1, 2)
	w.topic("a", on(1, 2))
	w.silence(1)
	req := &kmsg.ElectLeadersRequest{Version: 2, Topics: []kmsg.ElectLeadersRequestTopic{
		{Topic: "a", Partitions: []int32{0, 0}}, {Topic: "a", Partitions: []int32{1}}, {Topic: "b"}}}
	for kind, want := range map[int8]string{0: "a: 0=80 0=80;a: 1=3;b:;", 2: "a: 0=42 0=42;a: 1=42;b:;"} {
		req.ElectionType = kind
		if _, resp := w.s.ElectLeaders(w.img, req); electionResults(resp) != want {
			t.Errorf("election type %d: got %s, want %s", kind, electionResults(resp), want)
		}
	}
}

// Version 0 has no top-level error code.
func TestElectLeadersVersion0ReportsFailure(t *testing.T) {
	req := &kmsg.ElectLeadersRequest{Topics: []kmsg.ElectLeadersRequestTopic{{Topic: "a", Partitions: []int32{0}}}}
	sent, received := request.ErrorResponse(req, errcode.None, nil), req.ResponseKind()
	request.Fail(sent, errcode.NotController)
	if err := received.ReadFrom(sent.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	if got := request.FirstErrorCode(received); got != errcode.NotController {
		t.Errorf("the client receives %v", got)
	}
}
