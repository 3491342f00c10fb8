package trouble

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestReportedProblemsReachTheClient(t *testing.T) {
	resp, want := kmsg.NewPtrDescribeLogDirsResponse(), []Trouble{DelaysProducers(2)}
	Report(resp, want)
	if got := ReportedIn(resp, 2); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for data, urgency := range map[string]Urgency{`[{"Urgency":9}]`: Watch, `[{`: Soon} {
		resp.UnknownTags.Set(reportedTag, []byte(data))
		if got := ReportedIn(resp, 2); len(got) != 1 || got[0].Urgency != urgency {
			t.Errorf("%s is decoded as %d problems, want one of urgency %v", data, len(got), urgency)
		}
	}
}
