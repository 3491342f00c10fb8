package query

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
)

// ownSoftware is the client software name of Odradek's commands and Go client.
const ownSoftware = "odradek"

// OmitOwnKeys removes the Odradek-specific properties from a DescribeConfigs response, because tools look up each
// listed name in Kafka's definitions. It keeps the properties that the request names or that are set dynamically. For
// Odradek's own clients, it keeps all properties. The response must list the resources in the order of the request.
func OmitOwnKeys(req *kmsg.DescribeConfigsRequest, resp *kmsg.DescribeConfigsResponse, software string) {
	if software == ownSoftware {
		return
	}
	for i := range min(len(req.Resources), len(resp.Resources)) {
		r := &resp.Resources[i]
		if r.ResourceType != kmsg.ConfigResourceTypeBroker || len(req.Resources[i].ConfigNames) > 0 {
			continue
		}
		r.Configs = slices.DeleteFunc(r.Configs, func(c kmsg.DescribeConfigsResponseResourceConfig) bool {
			static := c.Source == kmsg.ConfigSourceStaticBrokerConfig || c.Source == kmsg.ConfigSourceDefaultConfig
			return static && config.IsOwnBrokerKey(c.Name)
		})
	}
}
