package controller

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
)

func TestInvalidRegistrationsAreRejected(t *testing.T) {
	for want, req := range map[errcode.Code]*kmsg.BrokerRegistrationRequest{
		errcode.BrokerIDNotRegistered: {BrokerID: 9, IsMigratingZkBroker: true},
		errcode.InvalidRegistration:   {BrokerID: 9}, // the request has no metadata.version
	} {
		records, resp := new(State).RegisterBroker(image.Empty(), req)
		if got := errcode.Code(resp.ErrorCode); got != want || len(records) > 0 {
			t.Errorf("got %v with %d records, want %v", got, len(records), want)
		}
	}
}
