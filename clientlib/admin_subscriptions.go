package clientlib

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
)

// ClientMetricsSubscriptions lists the names of the client metrics subscriptions, sorted.
func (a *Admin) ClientMetricsSubscriptions(ctx context.Context) (names []string, _ error) {
	req := kmsg.NewPtrListConfigResourcesRequest()
	req.ResourceTypes = []int8{int8(kmsg.ConfigResourceTypeClientMetrics)}
	resp, broker, err := ask[*kmsg.ListConfigResourcesResponse](ctx, a, req, proto.Any(), nil)
	if err != nil {
		return nil, err
	}
	for _, r := range resp.ConfigResources {
		names = append(names, r.Name)
	}
	slices.Sort(names)
	return names, refusal("ListConfigResources", "", -1, broker, resp.ErrorCode, nil)
}
