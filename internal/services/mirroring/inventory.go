package mirroring

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
)

// inventory is a kind of state that one request lists. An item that only the source has is a gap.
type inventory struct {
	what, remedy string
	request      func() kmsg.Request
	items        func(kmsg.Response) (items []string, code int16)
}

// hiddenPart starts the part of an item that is compared, but not printed.
const hiddenPart = "\x00"

const useApply = "copy them with odradek export and odradek apply"

var inventories = []inventory{
	{"SCRAM users", useApply,
		func() kmsg.Request { return kmsg.NewPtrDescribeUserSCRAMCredentialsRequest() }, userItems},
	{"ACLs", "select them with --acls, or add them yourself; a DENY of writes for all users is never copied",
		func() kmsg.Request { return allACLsRequest() }, aclItems},
	{"quotas", useApply, func() kmsg.Request { return kmsg.NewPtrDescribeClientQuotasRequest() }, quotaItems},
	{"cluster-wide broker configs", "set those that you need with odradek config alter --brokers", func() kmsg.Request {
		return &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeBroker}}}
	}, brokerConfigItems},
	{"group configs and client metrics subscriptions", "set them with odradek config alter", func() kmsg.Request {
		return &kmsg.ListConfigResourcesRequest{ResourceTypes: []int8{int8(kmsg.ConfigResourceTypeGroupConfig),
			int8(kmsg.ConfigResourceTypeClientMetrics)}}
	}, configResourceItems},
}

func userItems(r kmsg.Response) (items []string, code int16) {
	resp := r.(*kmsg.DescribeUserSCRAMCredentialsResponse)
	for _, user := range resp.Results {
		for _, c := range user.CredentialInfos {
			items = append(items, fmt.Sprintf("%s (SCRAM-SHA-%d)", user.User, 256*int(c.Mechanism)))
		}
	}
	return items, resp.ErrorCode
}

func aclItems(r kmsg.Response) (items []string, code int16) {
	resp := r.(*kmsg.DescribeACLsResponse)
	for _, a := range aclsIn(resp) {
		items = append(items, a.String())
	}
	return items, resp.ErrorCode
}

func quotaItems(r kmsg.Response) (items []string, code int16) {
	resp := r.(*kmsg.DescribeClientQuotasResponse)
	for _, e := range resp.Entries {
		var entity []string
		for _, part := range e.Entity {
			entity = append(entity, part.Type+" "+cmp.Or(stringOrEmpty(part.Name), "(default)"))
		}
		slices.Sort(entity)
		for _, v := range e.Values {
			items = append(items, fmt.Sprintf("%s for %s%s%x", v.Key, strings.Join(entity, " and "), hiddenPart,
				math.Float64bits(v.Value)))
		}
	}
	return items, resp.ErrorCode
}

func brokerConfigItems(r kmsg.Response) (items []string, code int16) {
	for _, resource := range r.(*kmsg.DescribeConfigsResponse).Resources {
		code = resource.ErrorCode
		for _, c := range resource.Configs {
			// Clusters set these two by themselves, and each topic gets its own min.insync.replicas.
			if c.Source == kmsg.ConfigSourceDynamicDefaultBrokerConfig && c.Name != config.RegistryRestoredKey &&
				c.Name != "min.insync.replicas" {
				items = append(items, c.Name+"="+stringOrEmpty(c.Value))
			}
		}
	}
	return items, code
}

func configResourceItems(r kmsg.Response) (items []string, code int16) {
	resp := r.(*kmsg.ListConfigResourcesResponse)
	for _, resource := range resp.ConfigResources {
		kind := "subscription "
		if resource.Type == int8(kmsg.ConfigResourceTypeGroupConfig) {
			kind = "group "
		}
		items = append(items, kind+resource.Name)
	}
	return items, resp.ErrorCode
}

// read returns the sorted items of a result. A cluster without an authorizer has no ACLs, and one without
// ListConfigResources has no subscriptions.
func (k *inventory) read(c call, r Result) (items []string, err error) {
	if err = r.Err; err == nil {
		var code int16
		items, code = k.items(r.Response)
		err = errorForCode(c.side, kmsg.NameForKey(c.req.Key()), noPartition, code, "")
	}
	if _, optional := c.req.(*kmsg.ListConfigResourcesRequest); optional && isUnsupported(err) ||
		codeOf(err) == errcode.SecurityDisabled {
		return nil, nil
	}
	slices.Sort(items)
	return items, err
}

// inventoryGaps compares all inventories. It tries each request once, and all at the same time, so that a source that
// does not respond to them delays a round by at most one timeout.
func (s *Session) inventoryGaps(v *mirrorView, source *cluster) (gaps []string) {
	var calls []call
	for _, k := range inventories {
		calls = append(calls, call{side: Source, to: s.anyBroker(source), req: k.request()},
			call{side: Local, to: v.newestBroker, req: k.request()})
	}
	results := s.sendAll(calls)
	for i, k := range inventories {
		wanted, err := k.read(calls[2*i], results[2*i])
		var present []string
		if err == nil && len(wanted) > 0 {
			present, err = k.read(calls[2*i+1], results[2*i+1])
		}
		if err != nil {
			gaps = append(gaps, uncheckedGap(k.what, err)...)
			continue
		}
		missing := slices.DeleteFunc(wanted, func(item string) bool {
			_, found := slices.BinarySearch(present, item)
			return found
		})
		for j := range missing {
			missing[j], _, _ = strings.Cut(missing[j], hiddenPart)
		}
		gaps = append(gaps, gap("these %[2]s of the source are missing or different here: %[1]s; %[3]s", missing,
			k.what, k.remedy)...)
	}
	return gaps
}
