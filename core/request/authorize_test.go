package request

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
)

// fill gives each list of a request one element, and each text a name, so that it is about
// something.
func fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() && f.Name != "UnknownTags" && f.Name != "Version" &&
				f.Name != "TransactionalID" && f.Name != "Cursor" {
				fill(v.Field(i))
			}
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() != reflect.Uint8 {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			fill(v.Index(0))
		}
	case reflect.String:
		v.SetString("thing")
	case reflect.Pointer:
		if v.Type().Elem().Kind() == reflect.String {
			v.Set(reflect.New(v.Type().Elem()))
			fill(v.Elem())
		}
	}
}

// codes collects the error codes of an answer.
func codes(v reflect.Value, out *[]errcode.Code) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.Name == "ErrorCode" && v.Field(i).Int() != 0 {
				*out = append(*out, errcode.Code(v.Field(i).Int()))
			} else if f.IsExported() {
				codes(v.Field(i), out)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			codes(v.Index(i), out)
		}
	case reflect.Pointer:
		if !v.IsNil() {
			codes(v.Elem(), out)
		}
	}
}

// Every API key and version rejects a client without permissions with the declared error, and accepts one with all
// permissions.
func TestEveryKeyIsJudged(t *testing.T) {
	// the last three tell less, and no error
	open := []api.Key{api.GetTelemetrySubscriptions, api.PushTelemetry,
		api.ApiVersions, api.SASLHandshake, api.SASLAuthenticate, api.ListGroups, api.ListTransactions,
		api.DescribeCluster}
	for _, atController := range []bool{false, true} {
		for _, row := range api.Table(atController) {
			for version := max(row.Min, row.Refused); version <= row.Max; version++ {
				if row.Key == api.Produce || row.Key == api.Fetch { // which net/wire judges
					continue
				}
				req := kmsg.RequestForKey(int16(row.Key))
				req.SetVersion(version)
				fill(reflect.ValueOf(req).Elem())
				if r, ok := req.(*kmsg.DescribeConfigsRequest); ok {
					r.Resources[0].ResourceType = kmsg.ConfigResourceTypeTopic
				}
				if r, ok := req.(*kmsg.AlterConfigsRequest); ok {
					r.Resources[0].ResourceType = kmsg.ConfigResourceTypeTopic
				}
				if r, ok := req.(*kmsg.IncrementalAlterConfigsRequest); ok {
					r.Resources[0].ResourceType = kmsg.ConfigResourceTypeTopic
				}
				for _, may := range []bool{false, true} {
					settings := &access.Settings{}
					if may {
						settings.SuperUsers = []access.Principal{{Type: "User", Name: "alice"}}
					}
					got := judgedCodes(t, &Judge{Rules: access.NewRules(settings, image.Empty(), true),
						Subject: user("alice"), Image: image.Empty(), AtController: atController}, req)
					refused := !may && (!slices.Contains(open, row.Key) || row.Key == api.DescribeCluster &&
						atController)
					if row.Key >= api.CreateDelegationToken && row.Key <= api.DescribeDelegationToken {
						// One's own tokens take no right, and only version 3 names another owner.
						refused = !may && row.Key == api.CreateDelegationToken && version >= 3
					}
					if (len(got) > 0) != refused {
						t.Errorf("%v version %d, at the controller %t, allowed %t: refused with %v", row.Key, version,
							atController, may, got)
					}
					for _, code := range got {
						if !slices.ContainsFunc(Lookup(row.Key).Needs, func(n Need) bool { return n.Code == code }) {
							t.Errorf("%v version %d is refused with %v, which its row does not have", row.Key, version,
								code)
						}
					}
				}
			}
		}
	}
}

func judgedCodes(t *testing.T, j *Judge, req kmsg.Request) (out []errcode.Code) {
	t.Helper()
	copied := kmsg.RequestForKey(req.Key())
	copied.SetVersion(req.GetVersion())
	if err := copied.ReadFrom(req.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	refused, after, ok := j.Request(copied)
	if !ok {
		t.Errorf("%v has no judge", api.Key(req.Key()))
		return nil
	}
	if refused == nil {
		refused = req.ResponseKind()
		if after != nil {
			after(refused)
		}
	}
	codes(reflect.ValueOf(refused), &out)
	return out
}

// A key without a row is not served.
func TestUnknownKeysAreNotServed(t *testing.T) {
	j := &Judge{Rules: access.NewRules(&access.Settings{SuperUsers: []access.Principal{{Type: "User", Name: "root"}}},
		image.Empty(), true), Subject: user("root"), Image: image.Empty()}
	if _, _, ok := j.Request(kmsg.NewPtrLeaderAndISRRequest()); ok {
		t.Error("LeaderAndIsr is allowed although it has no authorization rule")
	}
}

// A SyncGroup that leaves its protocol out is told of that, by whomever it comes.
func TestSyncGroupWithoutProtocol(t *testing.T) {
	for version, want := range map[int16]errcode.Code{4: errcode.GroupAuthorizationFailed,
		5: errcode.InconsistentGroupProtocol} {
		req := kmsg.NewPtrSyncGroupRequest()
		req.SetVersion(version)
		req.Group = "g"
		got := judgedCodes(t, &Judge{Rules: access.NewRules(&access.Settings{}, image.Empty(), true),
			Subject: user("alice"), Image: image.Empty()}, req)
		if !slices.Equal(got, []errcode.Code{want}) {
			t.Errorf("version %d: %v, want %v", version, got, want)
		}
	}
}

// An invalid request is reported as invalid, not as unauthorized.
func TestWrongBeforeRefused(t *testing.T) {
	coordinator := kmsg.NewPtrFindCoordinatorRequest()
	coordinator.Version, coordinator.CoordinatorType, coordinator.CoordinatorKey = 3, -1, "g"
	producers := kmsg.NewPtrDescribeProducersRequest()
	producers.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: "b/d", Partitions: []int32{0}}}
	for _, req := range []kmsg.Request{coordinator, producers} {
		judge := &Judge{Rules: access.NewRules(&access.Settings{}, image.Empty(), true), Subject: user("alice"),
			Image: image.Empty()}
		if got := judgedCodes(t, judge, req); len(got) > 0 {
			t.Errorf("%s: refused with %v", kmsg.NameForKey(req.Key()), got)
		}
	}
}

func user(name string) *access.Subject {
	return &access.Subject{Principal: access.Principal{Type: "User", Name: name}, Host: "10.0.0.1"}
}
