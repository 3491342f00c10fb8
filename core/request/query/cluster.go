package query

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/record"
)

// The types of endpoints that DescribeCluster (version 1) asks for.
const (
	brokerEndpoints     = 1
	controllerEndpoints = 2
)

// wrongEndpoint answers a request for endpoints that are not those of the listener.
func wrongEndpoint(req *kmsg.DescribeClusterRequest, here int8) *kmsg.DescribeClusterResponse {
	asked := req.EndpointType
	if req.Version < 1 {
		asked = brokerEndpoints
	}
	if asked == here {
		return nil
	}
	names := map[int8]string{brokerEndpoints: "BROKER", controllerEndpoints: "CONTROLLER"}
	message := "The request was sent to an endpoint of type " + names[here] + ", but we wanted an endpoint of type " +
		names[asked]
	code := errcode.MismatchedEndpointType
	if names[asked] == "" {
		message, code = "Unsupported endpoint type "+strconv.Itoa(int(asked)), errcode.UnsupportedEndpointType
	}
	if req.Version < 1 {
		code = errcode.InvalidRequest
	}
	response := req.ResponseKind().(*kmsg.DescribeClusterResponse)
	response.ErrorCode, response.ErrorMessage = int16(code), &message
	return response
}

// DescribeControllers answers DescribeCluster at a listener of the controller's: the voters, and which of them is the active controller.
func DescribeControllers(v *View, req *kmsg.DescribeClusterRequest, active record.NodeID, voters []config.Voter) *kmsg.DescribeClusterResponse {
	if wrong := wrongEndpoint(req, controllerEndpoints); wrong != nil {
		return wrong
	}
	response := req.ResponseKind().(*kmsg.DescribeClusterResponse)
	response.EndpointType, response.ClusterID, response.ControllerID = controllerEndpoints, v.ClusterID, int32(active)
	if req.IncludeClusterAuthorizedOperations {
		response.ClusterAuthorizedOperations = clusterOperations
	}
	for _, voter := range voters {
		out := kmsg.NewDescribeClusterResponseBroker()
		out.NodeID, out.Host, out.Port = int32(voter.ID), voter.Host, voter.Port
		response.Brokers = append(response.Brokers, out)
	}
	return response
}

// DescribeCluster answers DescribeCluster from the image. Fenced brokers are listed only if asked for (version 2).
func DescribeCluster(v *View, req *kmsg.DescribeClusterRequest, at api.Reached) *kmsg.DescribeClusterResponse {
	if wrong := wrongEndpoint(req, brokerEndpoints); wrong != nil {
		return wrong
	}
	response := req.ResponseKind().(*kmsg.DescribeClusterResponse)
	response.ClusterID = v.ClusterID
	response.ControllerID = int32(v.controller(at))
	if req.IncludeClusterAuthorizedOperations {
		response.ClusterAuthorizedOperations = clusterOperations
	}
	for b := range v.Image.Brokers() {
		host, port, ok := v.endpoint(b, at)
		if !ok || b.Fenced && !req.IncludeFencedBrokers {
			continue
		}
		out := kmsg.NewDescribeClusterResponseBroker()
		out.NodeID, out.Rack, out.IsFenced = int32(b.ID), b.Rack, b.Fenced
		out.Host, out.Port = host, port
		if _, asked := api.Tagged(&req.UnknownTags, api.TagRegistryURL); asked && b.ID == v.Self {
			response.UnknownTags.Set(api.TagRegistryURL, []byte(v.Config.Registry.URL(host)))
		}
		if _, asked := api.Tagged(&req.UnknownTags, api.TagOurs); asked && b.Ours() {
			out.UnknownTags.Set(api.TagOurs, nil)
		}
		response.Brokers = append(response.Brokers, out)
	}
	return response
}
