package inject

import (
	"fmt"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// limitBandwidth makes the links between a node and the other nodes so slow that a response can take
// longer than any timeout.
func (w *Injector) limitBandwidth(b *cluster.Strike) bool {
	rate := scenario.Pick[int64](b.RNG, 200, 500, 2000)
	b.N.Bottleneck = cluster.Bottleneck{BytesPerSecond: rate, Until: w.Now + Second + 4*b.Size}
	w.Note(b.N.Name, fmt.Sprintf("operator: connections to other nodes carry %d bytes per second", rate))
	return true
}

// misroute temporarily swaps the addresses of two nodes, and breaks the connections to them. With StaleDNS, only one
// node resolves the addresses wrongly.
func (w *Injector) misroute(k scenario.FaultKind, b *cluster.Strike) bool {
	first, second := b.N, w.Nodes[(int(b.N.ID)+1+b.Small%(len(w.Nodes)-1))%len(w.Nodes)]
	misled := w.Nodes
	if k == scenario.StaleDNS {
		misled = []*cluster.Node{scenario.Pick(b.RNG, w.Nodes...)}
	}
	for _, n := range misled {
		n.Misrouted = map[*cluster.Node]*cluster.Node{first: second, second: first}
		w.Note(n.Name, fmt.Sprintf("operator: the names of %s and %s lead to each other", first.Name, second.Name))
	}
	for _, ch := range w.OpenLinks() {
		if ch.From != nil && ch.From.Misrouted[ch.Node] != nil {
			ch.Reset(b.Half)
		}
	}
	w.later(Second/2+2*b.Size, func() {
		for _, n := range misled {
			n.Misrouted = nil
		}
	})
	return true
}
