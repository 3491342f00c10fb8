package oracle

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/controller/demotion"
	"odradek/core/image"
	"odradek/core/record"
)

// Fitness states the effects of a demotion and of broker.demoted on partitions (design record 94). It takes the choice
// of the demoted broker from the controller.
type Fitness struct {
	Demoted    *demotion.Demotion // nil if no broker is demoted
	Overloaded bool               // slowness causes no demotion
	HandsOver  bool               // a leader has been asked to prepare a handover
	MinISR     func(img *image.Image, topic string, p *image.Partition) int
}

// Rank orders the candidates for a leadership. A lower one takes precedence.
type Rank int

// These are the ranks of replicas.
const (
	Fit Rank = iota
	InMaintenance
	Demoted
	Stalled
)

// Rank returns the rank of a replica.
func (f Fitness) Rank(img *image.Image, p *image.Partition, id record.NodeID) Rank {
	if d := f.Demoted.Find(id); d != nil && (len(d.Dirs) == 0 || slices.Contains(d.Dirs, p.DirectoryOf(id))) {
		if d.Stalled {
			return Stalled
		}
		return Demoted
	}
	value, _ := img.ConfigValue(image.ResourceBroker, strconv.Itoa(int(id)), "broker.demoted")
	if strings.EqualFold(strings.TrimSpace(value), "true") {
		return InMaintenance
	}
	return Fit
}

// Avoids reports whether a broker should get no new replicas.
func (f Fitness) Avoids(img *image.Image, id record.NodeID) bool {
	return f.Demoted.Of(id) || f.Rank(img, &image.Partition{}, id) != Fit
}

// Fittest returns the first candidate of the lowest rank.
func (f Fitness) Fittest(img *image.Image, p *image.Partition, candidates []record.NodeID) record.NodeID {
	if len(candidates) == 0 {
		return record.NoNode
	}
	return slices.MinFunc(candidates, func(a, b record.NodeID) int {
		return int(f.Rank(img, p, a) - f.Rank(img, p, b))
	})
}

// Excludes reports whether a replica must stay out of an ISR: it is demoted, and the fitter members provide
// min.insync.replicas. Unless it is stalled, they must also provide two copies, and two racks if it would.
func (f Fitness) Excludes(img *image.Image, topic string, p *image.Partition, isr []record.NodeID, id record.NodeID,
) bool {
	if f.Demoted == nil || f.Rank(img, p, id) < Demoted {
		return false
	}
	rank := f.Rank(img, p, id)
	rest := slices.DeleteFunc(slices.Clone(isr), func(r record.NodeID) bool { return f.Rank(img, p, r) >= rank })
	if rank == Stalled {
		return len(rest) >= max(1, f.MinISR(img, topic, p))
	}
	return len(rest) >= max(2, f.MinISR(img, topic, p)) &&
		countRacks(img, rest) >= min(2, countRacks(img, append(rest, id)))
}

// Admitted returns the candidates for an ISR that Excludes does not exclude.
func (f Fitness) Admitted(img *image.Image, topic string, p *image.Partition, isr []record.NodeID) []record.NodeID {
	return slices.DeleteFunc(slices.Clone(isr), func(id record.NodeID) bool {
		return f.Excludes(img, topic, p, isr, id)
	})
}

func countRacks(img *image.Image, brokers []record.NodeID) int {
	racks := map[string]bool{}
	for _, id := range brokers {
		if b, ok := img.Broker(id); ok && b.Rack != nil {
			racks[*b.Rack] = true
		} else {
			racks[""] = true
		}
	}
	return len(racks)
}
