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

// ControllerEndpoint is a listener of a controller.
type ControllerEndpoint struct {
	Listener string // such as CONTROLLER
	Address  string // host:port
}

// AddVoter promotes an observer controller to a voter (KIP-853), and returns when the change is committed. directory is
// the controller's QuorumReplica.Directory. REQUEST_TIMED_OUT means that the controller has not caught up, that another
// voter change is in progress, or that the change may still be committed later.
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
		func(r *kmsg.AddRaftVoterResponse) errcode.Code { return retriableQuorumError(r.ErrorCode) })
	if err != nil {
		return err
	}
	return refusal("AddRaftVoter", "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
}

// RemoveVoter demotes a voter to an observer, and returns when the change is committed. It does not check that a
// majority of the remaining voters is running. If not, the quorum is unavailable until they are.
func (a *Admin) RemoveVoter(ctx context.Context, id int32, directory string) error {
	req := kmsg.NewPtrRemoveRaftVoterRequest()
	req.VoterID = id
	var err error
	if req.VoterDirectoryID, err = record.ParseUUID(directory); err != nil {
		return fmt.Errorf("invalid directory ID for voter %d: %w", id, err)
	}
	resp, broker, err := ask(ctx, a, req, proto.Any(),
		func(r *kmsg.RemoveRaftVoterResponse) errcode.Code { return retriableQuorumError(r.ErrorCode) })
	if err != nil {
		return err
	}
	return refusal("RemoveRaftVoter", "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
}

// retriableQuorumError returns code if a request to the quorum leader should be retried, and errcode.None otherwise.
func retriableQuorumError(code int16) errcode.Code {
	if errcode.Code(code) == errcode.NotLeaderOrFollower {
		return errcode.NotLeaderOrFollower
	}
	return moved(code)
}

// UnregisterController removes a decommissioned controller from the cluster metadata.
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
