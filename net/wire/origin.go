package wire

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/icebergmsg"
	"odradek/core/record"
	"odradek/core/request"
	"odradek/core/security/access"
)

// This file decides whether a request comes from a client or from another node. The result is
// contract.Request.FromNode, and every quota decision reads that field.

// fromNode classifies a request other than Produce and Fetch.
func (c *Conn) fromNode(env *Env, r *contract.Request) bool {
	sender, claimed := request.Sender(r.Body)
	return c.info.Control || claimed && c.isBroker(env, sender)
}

// isBroker verifies that a request that claims to come from a broker may do so. id is record.NoNode if the request
// contains no broker ID.
func (c *Conn) isBroker(env *Env, id record.NodeID) bool {
	if id != record.NoNode && env.Image != nil {
		if _, registered := env.Image.Broker(id); !registered {
			return false
		}
	}
	return c.mayActAsNode(env)
}

func (c *Conn) mayActAsNode(env *Env) bool {
	return env.Rules == nil ||
		env.Rules.Allows(&c.subject, kmsg.ACLOperationClusterAction, kmsg.ACLResourceTypeCluster, access.ClusterName)
}

// HasNodeClientID reports whether a request has a client ID of the form that Odradek's and Kafka's nodes use among
// themselves: node-1-fetch, broker-1-fetcher-0, raft-client-1 or 1. Any client can send such an ID.
func HasNodeClientID(f Frame) bool {
	id := readHeader(&cursor{b: f.Data}, false)
	for _, prefix := range []string{"node-", "broker-", "raft-client-"} {
		id = bytes.TrimPrefix(id, []byte(prefix))
	}
	number, _, _ := bytes.Cut(id, []byte("-"))
	return len(number) > 0 && len(bytes.Trim(number, "0123456789")) == 0
}

// HasServiceClientID reports whether a request has the client ID of a service that runs inside a broker and sends the
// requests of a client. Any client can send such an ID.
func HasServiceClientID(f Frame) bool {
	id := readHeader(&cursor{b: f.Data}, false)
	switch string(id) {
	case "odradek-lag", "odradek-schema-registry", "odradek-healing", "odradek-mirror", icebergmsg.ClientID:
		return true
	}
	return HasNodeClientID(f) && bytes.HasSuffix(id, []byte(contract.LaneDeadLetters.String()))
}

// ClientPattern returns the pattern of a request's client ID, which the instances of an application share.
func ClientPattern(f Frame) string {
	return access.ClientPattern(string(readHeader(&cursor{b: f.Data}, false)))
}

// IsService reports whether a request comes from a service inside a broker.
func (c *Conn) IsService(env *Env, f Frame) bool {
	return HasServiceClientID(f) && c.HasNodeRights(env)
}

// HasNodeRights reports whether the peer has authenticated as a principal that may act as a node.
func (c *Conn) HasNodeRights(env *Env) bool { return c.LoggedIn() && c.mayActAsNode(env) }
