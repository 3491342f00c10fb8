package aclcheck

import (
	"context"
	"errors"
	"testing"

	"odradek/clientlib"
)

func TestAnyRespondingBrokerIsEnough(t *testing.T) {
	failure := errors.New("connection refused")
	ask := func(ctx context.Context, broker int32) ([]clientlib.ConfigEntry, error) {
		switch broker {
		case 1: // hangs
			<-ctx.Done()
			return nil, ctx.Err()
		case 2:
			return nil, failure
		}
		return []clientlib.ConfigEntry{{Name: superUsersKey}}, nil
	}
	brokers := []clientlib.Broker{{ID: 1}, {ID: 2}, {ID: 3}}
	if configs, err := firstResponse(t.Context(), brokers, ask); err != nil || len(configs) != 1 {
		t.Errorf("got %v, %v; want the response of broker 3", configs, err)
	}
	if _, err := firstResponse(t.Context(), brokers[1:2], ask); !errors.Is(err, failure) {
		t.Errorf("got %v, want %v", err, failure)
	}
	if _, err := firstResponse(t.Context(), nil, ask); err == nil {
		t.Error("no error without brokers")
	}
}

func TestKafkaHidesItsAuthorizerProperties(t *testing.T) {
	a, err := authorizerOf([]clientlib.ConfigEntry{{Name: superUsersKey, Sensitive: true}})
	if err != nil || !a.SuperUsersUnknown || a.EveryoneUnknown {
		t.Errorf("got %+v, %v; want only super.users to be unknown", a, err)
	}
}
