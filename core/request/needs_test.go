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

// keysWithoutNeeds returns the served API keys that have no entry in needs.
func keysWithoutNeeds(needs map[api.Key][]Need) (missing []api.Key) {
	for _, r := range slices.Concat(api.Served, api.ByController) {
		if _, ok := needs[r.Key]; !ok && !slices.Contains(missing, r.Key) {
			missing = append(missing, r.Key)
		}
	}
	return missing
}

// An API key without declared permissions would be open to all clients.
func TestEveryKeyDeclaresPermissions(t *testing.T) {
	if missing := keysWithoutNeeds(allNeeds()); missing != nil {
		t.Errorf("these keys declare no permissions: %v", missing)
	}
	for _, key := range []api.Key{api.JoinGroup, api.AlterPartition, api.ApiVersions} {
		less := allNeeds()
		delete(less, key)
		if missing := keysWithoutNeeds(less); !slices.Equal(missing, []api.Key{key}) {
			t.Errorf("without the row of %v these are missing: %v", key, missing)
		}
	}
}

// An authorization error names the missing permission. For requests about topics, Kafka returns the topic error even if
// a cluster permission is missing.
func TestAuthorizationErrorMatchesResourceType(t *testing.T) {
	codes := map[kmsg.ACLResourceType]errcode.Code{topic: errcode.TopicAuthorizationFailed,
		group:   errcode.GroupAuthorizationFailed,
		cluster: errcode.ClusterAuthorizationFailed, txn: errcode.TxnIDAuthorizationFailed}
	for key, needs := range allNeeds() { // any order: independent cases
		for i, n := range needs {
			if len(n.Any) == 0 {
				t.Errorf("%v: need %d names no permission", key, i)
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
				t.Errorf("%v: a client without permission %d gets %v, want %v", key, i, n.Code, want)
			}
		}
	}
}
