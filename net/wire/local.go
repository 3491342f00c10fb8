package wire

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/request"
	"odradek/core/security/access"
)

// Client describes the client of a connection, as identified by its latest ApiVersions request.
type Client struct {
	Peer              string // host:port
	Software, Version string // empty before version 3 of ApiVersions
}

// Local handles an authorized request that needs process state that the core does not have. It returns either the
// response, or nil to pass the request on to the core. In the second case it may remove parts of the request, and
// return a function in after that adds their results to the response.
type Local func(req *contract.Request, from Client) (resp kmsg.Response, after request.After)

// serveLocally passes a request to env.Local, and reports whether that has produced the response.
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

// Principal returns the authenticated client. Only the goroutine that reads the connection may call it.
func (c *Conn) Principal() access.Principal { return c.subject.Principal }

// Reply returns the response to a request that is not submitted to the core.
func (v *Verdict) Reply() contract.Reply { return v.slot.reply }

// truncateName returns a copy of a client-supplied name, limited to 256 bytes.
func truncateName(name string) string { return strings.Clone(name[:min(len(name), 256)]) }
