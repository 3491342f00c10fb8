package request

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/internal/testkit/strange"
)

// For any request, every entry of the error response has the code and the message, and the response can be encoded.
// Fail replaces the code and clears the message.
func TestErrorResponsesCoverEveryEntry(t *testing.T) {
	forms := collect(func(s *Spec) (*ErrorForm, bool) { return s.Errors, s.Errors != nil && s.Key < api.AlterTier })
	var keys []api.Range
	for _, r := range slices.Concat(api.Served, api.ByController) {
		if _, ok := forms[r.Key]; ok && !slices.ContainsFunc(keys, func(k api.Range) bool { return k.Key == r.Key }) {
			keys = append(keys, r)
		}
	}
	if len(keys) != len(forms) {
		t.Errorf("%d of %d forms belong to a served request", len(keys), len(forms))
	}
	generator := strange.New(1, keys)
	parts := map[string]int{}
	for range 100 * len(keys) {
		req, why := generator.Request(), "why"
		name := kmsg.NameForKey(req.Key())
		resp := ErrorResponse(req, errcode.NotCoordinator, &why)
		VisitErrors(resp, func(code *int16, message **string) {
			if parts[name]++; errcode.Code(*code) != errcode.NotCoordinator || message != nil && *message != &why {
				t.Fatalf("%s: an entry of %+v has no error", name, resp)
			}
		})
		if resp.GetVersion() != req.GetVersion() || len(resp.AppendTo(nil)) == 0 {
			t.Fatalf("%s: the request has version %d, but the response has %d", name, req.GetVersion(),
				resp.GetVersion())
		}
		Fail(resp, errcode.NotController)
		VisitErrors(resp, func(code *int16, message **string) {
			if errcode.Code(*code) != errcode.NotController || message != nil && *message != nil {
				t.Fatalf("%s: Fail missed an entry of %+v", name, resp)
			}
		})
	}
	if len(parts) != len(forms) {
		t.Errorf("only %d of %d responses have parts", len(parts), len(forms))
	}
}

// Fail clears the results of a response, but a JoinGroup response keeps its member ID.
func TestFailClearsResults(t *testing.T) {
	join := &kmsg.JoinGroupResponse{Version: 5, Generation: 3, MemberID: "m", LeaderID: "l"}
	if Fail(join, errcode.NotCoordinator); join.MemberID != "m" || join.Generation != -1 || join.LeaderID != "" {
		t.Errorf("a join: %+v", join)
	}
	list := &kmsg.ListGroupsResponse{Version: 4, Groups: make([]kmsg.ListGroupsResponseGroup, 2)}
	if Fail(list, errcode.NotCoordinator); list.Version != 4 || list.Groups != nil {
		t.Errorf("a list: %+v", list)
	}
	if ErrorResponse(kmsg.NewPtrProduceRequest(), errcode.NotCoordinator, nil) != nil {
		t.Error("Produce has a generic error response, although it uses its own structs")
	}
}

// Version 0 sends only the codes of partitions. A request for all partitions has none, but a node must still see the
// error of its own response, to retry the request or to fail its Envelope.
func TestErrorOfElectLeadersVersion0(t *testing.T) {
	all := ErrorResponse(&kmsg.ElectLeadersRequest{}, errcode.NotController, nil)
	named := &kmsg.ElectLeadersRequest{Topics: []kmsg.ElectLeadersRequestTopic{{Topic: "t", Partitions: []int32{0}}}}
	received := named.ResponseKind()
	if err := received.ReadFrom(ErrorResponse(named, errcode.NotController, nil).AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	for _, resp := range []kmsg.Response{all, received} {
		if got := FirstErrorCode(resp); got != errcode.NotController {
			t.Errorf("%+v has the error %v, want NOT_CONTROLLER", resp, got)
		}
	}
}
