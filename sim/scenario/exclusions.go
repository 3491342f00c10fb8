package scenario

import "slices"

// These names stand for the size of the cluster in an exclusion.
const (
	oneNode      = "one node"
	severalNodes = "several nodes"
)

// exclusion keeps each feature or fault of one list out of the swarm runs that have one of the other list.
type exclusion struct {
	some, others []string
	reason       string
}

func named(kinds ...FaultKind) (names []string) {
	for _, k := range kinds {
		names = append(names, FaultTable[k].Name)
	}
	return names
}

func restores() []string {
	return named(RestoredBackup, RestoredSnapshot, WipedInService, RestoredPartition)
}

// needsSeveralNodes returns the features and faults that a single node cannot have.
func needsSeveralNodes() []string {
	return slices.Concat(named(amongKinds...), restores(),
		named(LimitedBandwidth, SwappedAddresses, StaleDNS, ReadinessRollout, RollingChange, MetadataDamaged),
		[]string{severalNodes, "voter changes", "dynamic quorum", "no eligible leader replicas", "permanent faults",
			"targeted faults", "replicated topics", "preferred elections", "reassignments"})
}

// exclusions lists the pairs that no swarm run has. A reason that begins with "gap" is a limit of the simulator.
var exclusions = []exclusion{
	{append(named(aloneKinds...), oneNode, "large counters"), needsSeveralNodes(),
		"they need clusters of different sizes"},
	{[]string{"voter changes"}, []string{"dynamic quorum"}, "they format the controllers differently"},
	{[]string{"voter changes", "dynamic quorum"}, []string{"no eligible leader replicas"},
		"gap: the simulator formats a dynamic quorum only with the newest features"},
	{[]string{"voter changes", "dynamic quorum"}, named(WipeDir),
		"gap: the simulator formats the nodes of a dynamic quorum with one log directory"},
	{[]string{"voter changes"}, slices.Concat([]string{"permanent faults"}, restores(), named(MetadataDamaged)),
		"gap: the injector finds a sufficient majority only in a fixed set of voters"},
	{named(LastFaults...), []string{"mirrors"}, "the fault ends the run of only one cluster"},
	{named(Wipe), []string{"tiered storage"}, "gap: the oracles of the store cannot follow a second cluster ID"},
	{restores(), []string{"topics without fsync"}, "the guarantees after a restore need fsync"},
}

// Excludes returns the reason why no swarm run has both of two features or faults, or "" if a run can have both.
func Excludes(a, b string) string {
	if name := FaultTable[StorageFault].Name; a == name || b == name {
		return "gap: only the storage profile has storage faults"
	}
	for _, x := range exclusions {
		if slices.Contains(x.some, a) && slices.Contains(x.others, b) ||
			slices.Contains(x.some, b) && slices.Contains(x.others, a) {
			return x.reason
		}
	}
	return ""
}
