package lifecycle

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

const (
	peerProbeMs = 500
	// probedPeers keeps the number of probes linear in the size of a large cluster.
	probedPeers = 8
)

// probe measures how long another broker takes to respond on its inter-broker listener.
type probe struct {
	to         record.NodeID
	epoch      int64
	meter      demotion.Meter
	call       uint64 // identifies the request in flight, or is 0
	nextMs     int64
	metadata   record.Offset // the peer's metadata offset in its last response
	advancedMs int64         // when that offset last changed
}

// peersToProbe returns the unfenced Odradek brokers that follow this one in a ring of all IDs.
func (l *Lifecycle) peersToProbe() []*image.Broker {
	var before, after []*image.Broker
	for b := range l.Committed.Brokers() {
		switch {
		case b.Fenced || b.InControlledShutdown || len(after) == probedPeers:
		case b.ID > l.Self && b.Ours():
			after = append(after, b)
		case b.ID < l.Self && len(before) < probedPeers && b.Ours():
			before = append(before, b)
		}
	}
	ring := append(after, before...)
	return ring[:min(len(ring), probedPeers)]
}

// probePeers sends the probes that are due. After a failed probe, the wait continues.
func (l *Lifecycle) probePeers() {
	previous := l.probes
	l.probes = nil
	for _, b := range l.peersToProbe() {
		address, ok := l.BrokerAddress(b.ID)
		if !ok {
			continue
		}
		p := probe{to: b.ID, epoch: b.Epoch}
		if i := slices.IndexFunc(previous, func(p probe) bool { return p.to == b.ID && p.epoch == b.Epoch }); i >= 0 {
			p = previous[i]
		}
		if p.call == 0 && l.NowMs() >= p.nextMs {
			l.sendProbe(&p, address)
		}
		l.probes = append(l.probes, p)
	}
}

func (l *Lifecycle) sendProbe(p *probe, address string) {
	if !p.meter.Syncing() {
		p.meter.Begin(l.NowMs(), stream.ID{}, 0, demotion.Synced)
	}
	p.call, p.nextMs = l.NewID(), l.NowMs()+peerProbeMs
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version, req.ClientSoftwareName, req.ClientSoftwareVersion = 3, "odradek", "1"
	l.Call(p.to, address, contract.LaneProbe, req, env.Continuation{Kind: env.CallProbe, Whose: p.call})
}

// OnProbed handles the response to a probe, which is nil if the request failed.
func (l *Lifecycle) OnProbed(call uint64, resp kmsg.Response) {
	i := slices.IndexFunc(l.probes, func(p probe) bool { return p.call == call })
	if i < 0 {
		return
	}
	p := &l.probes[i]
	p.call = 0
	if r, ok := resp.(*kmsg.ApiVersionsResponse); ok {
		p.meter.Complete(l.NowMs(), stream.ID{}, 0, demotion.Synced)
		if offset := record.Offset(r.FinalizedFeaturesEpoch); offset != p.metadata {
			p.metadata, p.advancedMs = offset, l.NowMs()
		}
	}
}

// OnFetched counts the response to a fetch as progress of the link to a leader. resp is nil if the request failed.
func (l *Lifecycle) OnFetched(leader record.NodeID, resp kmsg.Response) {
	for i := range l.probes {
		if l.probes[i].to == leader && resp != nil {
			l.probes[i].meter.Progress(l.NowMs(), demotion.Synced)
		}
	}
}
