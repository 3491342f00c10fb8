package runtime

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/icebergmsg"
	"odradek/core/mirror"
	"odradek/core/request"
	"odradek/core/request/query"
	"odradek/internal/base/clientstats"
	"odradek/net/wire"
	"odradek/node/telemetry"
)

// newEnv returns the state that connections use until the next view of the metadata is published.
func (n *Node) newEnv(view *query.View) *wire.Env {
	env := wire.NewEnv(view, n.prepare, n.prepareLight)
	env.Query = (&allTopicsCache{query: env.Query}).answer
	env.Withdrawn = n.withdrawn()
	env.Local, env.Telemetry = n.serveLocally, n.cfg.Telemetry.Enabled
	return env
}

// Telemetry returns the metrics that clients have pushed to this broker.
func (n *Node) Telemetry() *telemetry.Receiver { return n.telemetry }

// serveLocally implements wire.Local. It runs on the connection's goroutine.
func (n *Node) serveLocally(r *contract.Request, from wire.Client) (kmsg.Response, request.After) {
	switch req := r.Body.(type) {
	case *kmsg.DescribeConfigsRequest:
		return nil, n.describeConfigs(req, from)
	case *kmsg.IncrementalAlterConfigsRequest:
		return n.alterIncrementally(req)
	case *kmsg.AlterConfigsRequest:
		return n.alter(req)
	case *kmsg.DeleteACLsRequest:
		if !r.Enveloped { // otherwise, from describes the forwarding broker
			return n.protectMemberships(req, from.Software)
		}
	case *kmsg.DeleteTopicsRequest:
		if !r.Enveloped { // otherwise, the forwarding broker has completed the tables
			return nil, n.completeTables(req)
		}
	case *mirror.DescribeRequest:
		return nil, n.describeMirrors(req)
	case *icebergmsg.Request:
		return n.manageIceberg(req), nil
	case *kmsg.DescribeLogDirsRequest:
		if clientstats.IsRequest(req) {
			return n.server.Clients().Response(), nil
		}
		return nil, n.reportGroupDeny(req, n.describeLogDirs())
	}
	return n.telemetry.Serve(n.Image(), r, from)
}
