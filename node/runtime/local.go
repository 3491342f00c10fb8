package runtime

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/query"
	"odradek/core/request"
	"odradek/net/wire"
	"odradek/node/telemetry"
)

// newEnv returns what connections decide by while a view is the latest.
func (n *Node) newEnv(view *query.View) *wire.Env {
	env := wire.NewEnv(view, n.prepare, n.prepareLight)
	env.Local, env.Telemetry = n.serveLocally, n.cfg.Telemetry.Enabled
	return env
}

// Telemetry returns the metrics that clients have pushed to this broker.
func (n *Node) Telemetry() *telemetry.Receiver { return n.telemetry }

// serveLocally implements wire.Local. It runs on the connection's goroutine.
func (n *Node) serveLocally(r *contract.Request, from wire.Client) (kmsg.Response, request.After) {
	switch req := r.Body.(type) {
	case *kmsg.DescribeConfigsRequest:
		return nil, func(resp kmsg.Response) { n.levels.Describe(req, resp.(*kmsg.DescribeConfigsResponse)) }
	case *kmsg.IncrementalAlterConfigsRequest:
		results := n.levels.Alter(req, strconv.Itoa(int(n.cfg.NodeID)), n.log)
		if len(results) > 0 && len(req.Resources) == 0 { // this must work without a controller
			return &kmsg.IncrementalAlterConfigsResponse{Version: req.Version, Resources: results}, nil
		}
		return nil, func(body kmsg.Response) {
			resp := body.(*kmsg.IncrementalAlterConfigsResponse)
			resp.Resources = append(resp.Resources, results...)
		}
	}
	return n.telemetry.Serve(n.Image(), r, from)
}
