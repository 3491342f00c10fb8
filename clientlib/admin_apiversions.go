package clientlib

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/api"
)

// APIVersion is the range of versions of a request type that a broker supports.
type APIVersion struct {
	Key      int16
	Name     string
	Min, Max int16
}

// APIVersions lists the request types that a broker supports, by key.
func (a *Admin) APIVersions(ctx context.Context, broker int32) (versions []APIVersion, _ error) {
	// Later versions add nothing to the list, and require the client to identify itself.
	o := Operation{Request: kmsg.NewPtrApiVersionsRequest(), Target: proto.Broker(broker), MaxVersion: 2}
	resp, address, err := do[*kmsg.ApiVersionsResponse](ctx, a, o)
	if err != nil {
		return nil, err
	}
	for _, k := range resp.ApiKeys {
		name := kmsg.NameForKey(k.ApiKey)
		if kmsg.RequestForKey(k.ApiKey) == nil {
			name = api.Key(k.ApiKey).String() // one of Odradek's own
		}
		versions = append(versions, APIVersion{k.ApiKey, name, k.MinVersion, k.MaxVersion})
	}
	slices.SortFunc(versions, func(a, b APIVersion) int { return cmp.Compare(a.Key, b.Key) })
	return versions, refusal("ApiVersions", "", -1, address, resp.ErrorCode, nil)
}
