package clientlib

import (
	"context"
	"fmt"
	"net"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
)

// ControllerEndpoint is where a controller is reached.
type ControllerEndpoint struct {
	Listener string // such as CONTROLLER
	Address  string // host:port
}

// AddVoter makes a controller that follows the metadata log a voter (KIP-853), and returns when
// that is committed. directory is its QuorumReplica.Directory. REQUEST_TIMED_OUT says that it has
// not caught up or another change is under way, or that the change may still come to pass.
func (a *Admin) AddVoter(ctx context.Context, id int32, directory string, endpoints ...ControllerEndpoint) error {
	req := kmsg.NewPtrAddRaftVoterRequest()
	req.TimeoutMillis, req.VoterID, req.AckWhenCommitted = a.brokerTimeout(ctx), id, true
	var err error
	if req.VoterDirectoryID, err = record.ParseUUID(directory); err != nil {
		return fmt.Errorf("invalid directory ID for voter %d: %w", id, err)
	}
	for _, e := range endpoints {
		host, portText, _ := net.SplitHostPort(e.Address)
		port, err := strconv.ParseUint(portText, 10, 16)
		if err != nil {
			return fmt.Errorf("invalid endpoint for voter %d: %q is not HOST:PORT", id, e.Address)
		}
		req.Listeners = append(req.Listeners,
			kmsg.AddRaftVoterRequestListener{Name: e.Listener, Host: host, Port: uint16(port)})
	}
	resp, broker, err := ask(ctx, a, req, proto.Any(),
		func(r *kmsg.AddRaftVoterResponse) errcode.Code { return notLeading(r.ErrorCode) })
	if err != nil {
		return err
	}
	return refusal("AddRaftVoter", "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
}

// RemoveVoter makes a voter an observer, and returns when that is committed. It does not ask
// whether the others have a majority that runs: if not, the quorum stands still until they have.
func (a *Admin) RemoveVoter(ctx context.Context, id int32, directory string) error {
	req := kmsg.NewPtrRemoveRaftVoterRequest()
	req.VoterID = id
	var err error
	if req.VoterDirectoryID, err = record.ParseUUID(directory); err != nil {
		return fmt.Errorf("invalid directory ID for voter %d: %w", id, err)
	}
	resp, broker, err := ask(ctx, a, req, proto.Any(),
		func(r *kmsg.RemoveRaftVoterResponse) errcode.Code { return notLeading(r.ErrorCode) })
	if err != nil {
		return err
	}
	return refusal("RemoveRaftVoter", "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
}

// notLeading is what a request for the leader of the quorum is tried again for.
func notLeading(code int16) errcode.Code {
	if errcode.Code(code) == errcode.NotLeaderOrFollower {
		return errcode.NotLeaderOrFollower
	}
	return moved(code)
}

// UnregisterController has the cluster forget a controller that is gone for good.
func (a *Admin) UnregisterController(ctx context.Context, id int32) error {
	req := kmsg.NewPtrUnregisterControllerRequest()
	req.ControllerID = id
	resp, broker, err := ask(ctx, a, req, proto.Controller(),
		func(r *kmsg.UnregisterControllerResponse) errcode.Code { return moved(r.ErrorCode) })
	if err != nil {
		return err
	}
	return refusal("UnregisterController", "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
}
