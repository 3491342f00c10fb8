package wire

import (
	"bytes"
	"errors"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/request"
)

// ErrWithdrawn closes a connection so that its client asks another broker. See Env.Withdrawn.
var ErrWithdrawn = errors.New("this broker's metadata is outdated, because its disk is stalled")

// servedWhileWithdrawn reports whether clients may need a response from this particular broker.
func servedWhileWithdrawn(key api.Key) bool {
	switch key {
	case api.ApiVersions, api.SASLHandshake, api.SASLAuthenticate, api.Produce, api.Fetch, api.ListOffsets,
		api.OffsetForLeaderEpoch, api.ShareFetch, api.ShareAcknowledge, api.WriteTxnMarkers, api.DescribeProducers,
		api.DeleteRecords, api.DescribeLogDirs, api.DescribeConfigs, api.ListGroups, api.ListTransactions,
		api.DescribeMirrors, api.ManageTier, api.ManageIceberg:
		return true
	}
	return hasOneCoordinator(key)
}

// hasOneCoordinator reports whether a withdrawn broker responds with NOT_COORDINATOR. After a reset, franz-go would
// send the request to the same broker again.
func hasOneCoordinator(key api.Key) bool {
	route := request.RouteOf(key)
	return route != nil && !route.AllShards
}

// IsProbe reports whether a request is another broker's probe of its link to this one.
func (c *Conn) IsProbe(env *Env, f Frame) bool {
	return f.Key == api.ApiVersions && HasNodeClientID(f) && c.LoggedIn() &&
		bytes.HasSuffix(readHeader(&cursor{b: f.Data}, false), []byte(contract.LaneProbe.String())) &&
		c.mayActAsNode(env)
}
