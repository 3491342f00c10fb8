package model

import (
	"math"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
)

func TestFetchQuotaAppliesOnlyToMatchingClients(t *testing.T) {
	named := func(kind, name string) image.QuotaEntity { return image.QuotaEntity{Type: kind, Name: &name} }
	x := new(Broker).Request(Client{Principal: "User:u"},
		kmsg.NewRequestFormatter(kmsg.FormatterClientID("c")).AppendRequest(nil, &kmsg.MetadataRequest{}, 1)[4:])
	for name, c := range map[string]struct {
		entity []image.QuotaEntity
		want   bool
	}{
		"user and client ID":        {[]image.QuotaEntity{named("client-id", "c"), named("user", "u")}, true},
		"default user":              {[]image.QuotaEntity{{Type: "user"}}, true},
		"other user":                {[]image.QuotaEntity{named("user", "c")}, false},
		"user with other client ID": {[]image.QuotaEntity{named("client-id", "u"), named("user", "u")}, false},
	} {
		img, err := image.Empty().Replay([]image.Record{&image.ClientQuotaRecord{Entity: c.entity,
			Key: "consumer_byte_rate", ValueBits: math.Float64bits(100)}}, image.At{})
		if err != nil {
			t.Fatal(err)
		}
		if got := x.client.hasFetchQuota(img); got != c.want {
			t.Errorf("%s: the quota applies is %t, want %t", name, got, c.want)
		}
	}
}
