package joining

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/quorum"
)

// JoinPatienceMs is the former name of JoinWarningDelayMs.
//
// Deprecated: Use JoinWarningDelayMs.
const JoinPatienceMs = JoinWarningDelayMs

// AskedVoter is the former name of OnVoterResponse.
//
// Deprecated: Use OnVoterResponse.
func (j *Joining) AskedVoter(call quorum.Call, resp kmsg.Response) { j.OnVoterResponse(call, resp) }

// OnWhose is the former name of OnClusterDescribed.
//
// Deprecated: Use OnClusterDescribed.
func (j *Joining) OnWhose(target string, resp kmsg.Response) { j.OnClusterDescribed(target, resp) }

// NumberFree is the former name of BrokerIDAccepted.
//
// Deprecated: Use BrokerIDAccepted.
func (j *Joining) NumberFree() { j.BrokerIDAccepted() }

// NumberTaken is the former name of BrokerIDInUse.
//
// Deprecated: Use BrokerIDInUse.
func (j *Joining) NumberTaken() { j.BrokerIDInUse() }
