package tierrules

import (
	"reflect"
	"slices"
	"testing"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier/tiermsg"
)

// dueElsewhere names the oracle that requires a kind of job for which this package has no duty.
var dueElsewhere = map[contract.TierKind]string{
	contract.TierRead:      "O4 requires that all offsets are readable",
	contract.TierFindTime:  "O4 requires that lookups by time succeed",
	contract.TierLoadState: "O4 requires that lookups by epoch succeed, and L2 that replicas rejoin the ISR",
	contract.TierAdopt:     "B1 requires that a restore finishes",
	contract.TierRestore:   "B1 requires that a restore finishes",
}

// isKind reports whether the contract has a name for a kind of job.
func isKind(kind contract.TierKind) (known bool) {
	defer func() { known = recover() == nil }()
	return kind.String() != ""
}

func TestEveryKindOfJobHasRules(t *testing.T) {
	for kind := contract.TierCheck; isKind(kind); kind++ {
		if int(kind) >= len(rules) || rules[kind].allowed == nil {
			t.Errorf("no rule states when a %v job is allowed", kind)
		}
		hasDuty := slices.ContainsFunc(duties, func(d duty) bool { return slices.Contains(d.kinds, kind) })
		if hasDuty == (dueElsewhere[kind] != "") {
			t.Errorf("a %v job needs either a duty or an entry in dueElsewhere", kind)
		}
	}
}

type noSegments struct{ Process }

func (noSegments) Segments(stream.ID) []stream.Segment { return nil }

func TestEveryFieldOfTheStatusIsChecked(t *testing.T) {
	c, req := New(nil, "n", noSegments{}), &tiermsg.ManageTierRequest{}
	c.cfg = &config.Tier{}
	status := &tiermsg.PartitionStatus{}
	for typ, v := range map[reflect.Type]verdicts{
		reflect.TypeFor[tiermsg.ManageTierResponse](): c.brokerVerdicts(req, &tiermsg.ManageTierResponse{}),
		reflect.TypeFor[tiermsg.PartitionStatus]():    c.partitionVerdicts(req, &partition{}, status),
	} {
		for i := range typ.NumField() {
			if _, checked := v[typ.Field(i).Name]; !checked {
				t.Errorf("the model does not check %v.%s", typ, typ.Field(i).Name)
			}
		}
	}
}

// TestEveryFieldOfOtherResponsesIsListed fails if a response gets a field for which no oracle is named.
func TestEveryFieldOfOtherResponsesIsListed(t *testing.T) {
	const constant, prose = "the API has one version", "text for operators"
	for typ, checkedBy := range map[reflect.Type]map[string]string{
		reflect.TypeFor[tiermsg.AlterTierResponse](): {"Version": constant, "Message": prose, "Results": "onAltered",
			"Tokens": "onAltered", "ErrorCode": "not compared: O4 fails if an error persists"},
		reflect.TypeFor[tiermsg.RestoreBackupResponse](): {"Version": constant, "Message": prose,
			"ErrorCode": "not compared: B1 fails if an error persists",
			"Topics":    "B1 finishes the restore with the IDs",
			"Settings":  "not compared: unit tests of the controller check the outcomes",
			"Lost":      "not compared: no workload sends RestoreDescribe"},
	} {
		for i := range typ.NumField() {
			if checkedBy[typ.Field(i).Name] == "" {
				t.Errorf("%v.%s is neither checked nor listed", typ, typ.Field(i).Name)
			}
		}
	}
}

// A recovered log can be empty above offset 0, without any segment.
func TestOnlyRecordsMustBeStored(t *testing.T) {
	c := New(nil, "n", noSegments{})
	c.cfg = &config.Tier{}
	idle := slices.IndexFunc(duties, func(d duty) bool { return d.name == "store the records of an idle partition" })
	for end, want := range map[record.Offset]bool{2: false, 3: true} {
		p := &partition{is: Replica{Syncs: true, LogStart: 2, LocalStart: 2, Stable: end, End: end}}
		p.topic.Tiering.On = true
		if got := duties[idle].due(c, p).pending; got != want {
			t.Errorf("the log has the offsets from 2 up to %d: an upload is due: %t, want %t", end, got, want)
		}
	}
}
