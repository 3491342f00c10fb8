package wire

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/contract"
	"odradek/core/request"
)

// Client describes the other end of a connection, as its latest ApiVersions request named it.
type Client struct {
	Peer              string // host:port
	Software, Version string // empty before version 3 of ApiVersions
}

// Local serves an authorized request from the state of the process, which the core does not have. It returns either the
// response, or nil to pass the request on. In that case it may remove parts of the request, and add their results to
// the response in after.
type Local func(req *contract.Request, from Client) (resp kmsg.Response, after request.After)

// serveLocally reports whether the request has its response.
func (c *Conn) serveLocally(env *Env, req *contract.Request, v *Verdict) bool {
	if env.Local == nil {
		return false
	}
	c.client.Peer = c.info.Peer
	resp, after := env.Local(req, c.client)
	if resp != nil {
		v.Submit, v.slot.done, v.slot.reply.Body = false, true, resp
		v.slot.applyAuthorization()
		return true
	}
	if denials := v.slot.after; after != nil {
		v.slot.after = func(resp kmsg.Response) {
			if after(resp); denials != nil {
				denials(resp)
			}
		}
	}
	return false
}

// Principal returns the authenticated client. It belongs to the reading half.
func (c *Conn) Principal() access.Principal { return c.subject.Principal }

// Reply returns the response to a request that is not submitted.
func (v *Verdict) Reply() contract.Reply { return v.slot.reply }

// clipped limits what a connection keeps of a name.
func clipped(name string) string { return strings.Clone(name[:min(len(name), 256)]) }
