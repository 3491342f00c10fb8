package runtime

import (
	"errors"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/controller"
	"odradek/core/errcode"
	"odradek/core/request"
	"odradek/core/request/query"
	"odradek/internal/base/trouble"
	"odradek/net/wire"
)

type (
	alterResult       = kmsg.AlterConfigsResponseResource
	incrementalResult = kmsg.IncrementalAlterConfigsResponseResource
)

// describeConfigs completes a DescribeConfigs response with the log levels.
func (n *Node) describeConfigs(req *kmsg.DescribeConfigsRequest, from wire.Client) request.After {
	ofBroker := func(r kmsg.DescribeConfigsRequestResource) bool {
		return r.ResourceType == kmsg.ConfigResourceTypeBroker
	}
	if n.dynamic.pending() && slices.ContainsFunc(req.Resources, ofBroker) {
		// Wait for pending changes, so that every value in the response is in effect.
		_ = n.dynamic.do(func() error { return nil })
	}
	return func(body kmsg.Response) {
		resp := body.(*kmsg.DescribeConfigsResponse)
		n.levels.Describe(req, resp)
		query.OmitOwnKeys(req, resp, from.Software)
		if n.withdrawn() {
			withholdBrokerConfigs(resp)
		}
	}
}

// alterIncrementally applies log levels and validates broker properties. It removes the resources that it has handled
// or rejected from the request, so that the controller receives only the rest.
func (n *Node) alterIncrementally(req *kmsg.IncrementalAlterConfigsRequest) (kmsg.Response, request.After) {
	results := n.levels.Alter(req, strconv.Itoa(int(n.cfg.NodeID)), n.log)
	rejected, touched := n.validateConfigs(req)
	for _, r := range rejected {
		results = append(results, incrementalResult(r))
		req.Resources = slices.DeleteFunc(req.Resources, func(q kmsg.IncrementalAlterConfigsRequestResource) bool {
			return q.ResourceType == r.ResourceType && q.ResourceName == r.ResourceName
		})
	}
	if len(results) > 0 && len(req.Resources) == 0 { // this must work without a controller
		return &kmsg.IncrementalAlterConfigsResponse{Version: req.Version, Resources: results}, nil
	}
	return nil, func(body kmsg.Response) {
		resp := body.(*kmsg.IncrementalAlterConfigsResponse)
		for _, r := range resp.Resources {
			n.reloadAfter(alterResult(r), touched, req.ValidateOnly)
		}
		resp.Resources = append(resp.Resources, results...)
	}
}

// alter validates the broker properties of an AlterConfigs request, as alterIncrementally does for
// IncrementalAlterConfigs.
func (n *Node) alter(req *kmsg.AlterConfigsRequest) (kmsg.Response, request.After) {
	rejected, touched := n.validateConfigs(req)
	for _, r := range rejected {
		req.Resources = slices.DeleteFunc(req.Resources, func(q kmsg.AlterConfigsRequestResource) bool {
			return q.ResourceType == r.ResourceType && q.ResourceName == r.ResourceName
		})
	}
	if len(rejected) > 0 && len(req.Resources) == 0 {
		return &kmsg.AlterConfigsResponse{Version: req.Version, Resources: rejected}, nil
	}
	return nil, func(body kmsg.Response) {
		resp := body.(*kmsg.AlterConfigsResponse)
		for _, r := range resp.Resources {
			n.reloadAfter(r, touched, req.ValidateOnly)
		}
		resp.Resources = append(resp.Resources, rejected...)
	}
}

// reloadAfter reloads the keystores and truststores that an accepted change names. Setting the same path again writes
// no metadata record, so the node cannot detect that change in the metadata.
func (n *Node) reloadAfter(r alterResult, touched []string, validateOnly bool) {
	ofThisNode := r.ResourceType == kmsg.ConfigResourceTypeBroker && r.ResourceName != ""
	if ofThisNode && r.ErrorCode == 0 && !validateOnly && len(touched) > 0 {
		n.dynamic.request(touched...)
	}
}

// validateConfigs returns the results of the resources that this node rejects, and the keystore and truststore
// properties that the accepted resources set.
func (n *Node) validateConfigs(req kmsg.Request) (rejected []alterResult, touched []string) {
	for _, p := range controller.Proposals(n.cfg, n.Image(), req) {
		problem := p.Problem
		if problem == nil {
			problem = problemOf(n.dynamic.do(func() error { return n.dynamic.validate(&p) }))
		}
		if problem == nil {
			touched = append(touched, p.Keys...)
			continue
		}
		rejected = append(rejected, alterResult{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: p.Resource,
			ErrorCode: int16(problem.Code), ErrorMessage: &problem.Message})
	}
	return rejected, slices.DeleteFunc(touched, func(key string) bool { return !config.IsStoreKey(key) })
}

func problemOf(err error) *controller.Problem {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errNotReady), errors.Is(err, errJobTimeout):
		return &controller.Problem{Code: errcode.RequestTimedOut, Message: err.Error()}
	}
	return &controller.Problem{Code: errcode.InvalidRequest, Message: err.Error()} // as in Kafka (KAFKA-13609)
}

// validate tries a change without applying it.
func (r *reconfigurer) validate(change *controller.Proposal) error {
	if slices.Contains(change.Keys, config.PerIPOverrides) {
		if _, err := resolve(config.HostLimitsOf(change.After)); err != nil {
			return err
		}
	}
	if change.Resource == "" || !slices.ContainsFunc(change.Keys, config.IsListenerKey) {
		return nil
	}
	stored := config.ListenerEntries(change.After)
	p := r.plan(stored, change.Keys)
	if len(p.problems) > 0 {
		return p.problems[0]
	}
	named := slices.DeleteFunc(stored, func(e config.Entry) bool { return !slices.Contains(change.Keys, e.Key) })
	if _, err := p.cfg.CheckListenerKeys(named); err != nil {
		return err
	}
	return r.probe(p)
}

// describeLogDirs adds the broker's own problems to a DescribeLogDirs response. odradek cluster health reads them from
// there.
func (n *Node) describeLogDirs() request.After {
	failure, paused := n.dynamic.failure.Load(), n.health.deletionsPaused.Load()
	reported, healing := n.reportedTroubles(), n.healingStatus()
	if failure == nil && !paused && len(reported) == 0 && healing == nil {
		return nil
	}
	return func(body kmsg.Response) {
		resp := body.(*kmsg.DescribeLogDirsResponse)
		if resp.ErrorCode != 0 || len(resp.Dirs) == 0 { // The client is not authorized.
			return
		}
		if failure != nil {
			trouble.SetConfigFailure(resp, failure)
		}
		if paused {
			trouble.SetDeletionsPaused(resp)
		}
		trouble.Report(resp, reported)
		healing.AddTo(resp)
	}
}
