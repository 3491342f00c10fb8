package request

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
)

func allNeeds() map[api.Key][]Need {
	return collect(func(s *Spec) ([]Need, bool) { return s.Needs, s.Needs != nil })
}

// without lists the keys of both tables of APIs that have no row in needs.
func without(needs map[api.Key][]Need) (missing []api.Key) {
	for _, r := range slices.Concat(api.Served, api.ByController) {
		if _, ok := needs[r.Key]; !ok && !slices.Contains(missing, r.Key) {
			missing = append(missing, r.Key)
		}
	}
	return missing
}

// An API key without declared permissions would be open to all clients.
func TestEveryKeyHasNeeds(t *testing.T) {
	if missing := without(allNeeds()); missing != nil {
		t.Errorf("no row says what right these keys take: %v", missing)
	}
	for _, key := range []api.Key{api.JoinGroup, api.AlterPartition, api.ApiVersions} {
		less := allNeeds()
		delete(less, key)
		if missing := without(less); !slices.Equal(missing, []api.Key{key}) {
			t.Errorf("without the row of %v these are missing: %v", key, missing)
		}
	}
}

// An authorization error names the missing permission. For requests about topics, Kafka returns the topic error even if
// a cluster permission is missing.
func TestRefusalsNameWhatIsLacking(t *testing.T) {
	codes := map[kmsg.ACLResourceType]errcode.Code{topic: errcode.TopicAuthorizationFailed,
		group:   errcode.GroupAuthorizationFailed,
		cluster: errcode.ClusterAuthorizationFailed, txn: errcode.TxnIDAuthorizationFailed}
	for key, needs := range allNeeds() { // any order: each by itself
		for i, n := range needs {
			if len(n.Any) == 0 {
				t.Errorf("%v: need %d names no right", key, i)
				continue
			}
			want := codes[n.Any[len(n.Any)-1].On]
			switch {
			case n.Told == Filter:
				want = errcode.None
			case key == api.Fetch && n.When == Replicas:
				want = errcode.TopicAuthorizationFailed
			case key == api.CreateDelegationToken:
				want = errcode.TokenAuthorizationFailed
			case key == api.InitProducerID && n.When == Others:
				want = errcode.ClusterAuthorizationFailed
			}
			if n.Code != want {
				t.Errorf("%v: who lacks need %d is told %v, want %v", key, i, n.Code, want)
			}
		}
	}
}
