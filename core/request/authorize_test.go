package request

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security/access"
)

// fill adds one element to each slice of a request and sets each string, so that the request names a resource.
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

// codes collects the nonzero error codes of a response.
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
func TestEveryKeyIsAuthorized(t *testing.T) {
	// These keys need no permission. The last three filter their results instead of returning an error.
	open := []api.Key{api.GetTelemetrySubscriptions, api.PushTelemetry,
		api.ApiVersions, api.SASLHandshake, api.SASLAuthenticate, api.ListGroups, api.ListTransactions,
		api.DescribeCluster}
	for _, atController := range []bool{false, true} {
		for _, row := range api.Table(atController) {
			for version := max(row.Min, row.Refused); version <= row.Max; version++ {
				if row.Key == api.Produce || row.Key == api.Fetch { // net/wire authorizes these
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
					got := authorizationCodes(t, &Judge{Rules: access.NewRules(settings, image.Empty(), true),
						Subject: user("alice"), Image: image.Empty(), AtController: atController}, req)
					rejected := !may && (!slices.Contains(open, row.Key) || row.Key == api.DescribeCluster &&
						atController)
					if row.Key >= api.CreateDelegationToken && row.Key <= api.DescribeDelegationToken {
						// Users need no permission for their own tokens, and only version 3 can name another owner.
						rejected = !may && row.Key == api.CreateDelegationToken && version >= 3
					}
					if (len(got) > 0) != rejected {
						t.Errorf("%v version %d, at the controller %t, allowed %t: rejected with %v", row.Key, version,
							atController, may, got)
					}
					for _, code := range got {
						if !slices.ContainsFunc(Lookup(row.Key).Needs, func(n Need) bool { return n.Code == code }) {
							t.Errorf("%v version %d is rejected with %v, which its row does not have", row.Key, version,
								code)
						}
					}
				}
			}
		}
	}
}

func authorizationCodes(t *testing.T, j *Judge, req kmsg.Request) (out []errcode.Code) {
	t.Helper()
	copied := kmsg.RequestForKey(req.Key())
	copied.SetVersion(req.GetVersion())
	if err := copied.ReadFrom(req.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	rejected, after, ok := j.Request(copied)
	if !ok {
		t.Errorf("%v has no authorization rule", api.Key(req.Key()))
		return nil
	}
	if rejected == nil {
		rejected = req.ResponseKind()
		if after != nil {
			after(rejected)
		}
	}
	codes(reflect.ValueOf(rejected), &out)
	return out
}

// An API key without an authorization rule is not served, even to a super user.
func TestUnknownKeysAreNotServed(t *testing.T) {
	j := &Judge{Rules: access.NewRules(&access.Settings{SuperUsers: []access.Principal{{Type: "User", Name: "root"}}},
		image.Empty(), true), Subject: user("root"), Image: image.Empty()}
	if _, _, ok := j.Request(kmsg.NewPtrLeaderAndISRRequest()); ok {
		t.Error("LeaderAndIsr is allowed although it has no authorization rule")
	}
}

// From version 5 on, a SyncGroup without a protocol fails validation before it is authorized.
func TestSyncGroupWithoutProtocol(t *testing.T) {
	for version, want := range map[int16]errcode.Code{4: errcode.GroupAuthorizationFailed,
		5: errcode.InconsistentGroupProtocol} {
		req := kmsg.NewPtrSyncGroupRequest()
		req.SetVersion(version)
		req.Group = "g"
		got := authorizationCodes(t, &Judge{Rules: access.NewRules(&access.Settings{}, image.Empty(), true),
			Subject: user("alice"), Image: image.Empty()}, req)
		if !slices.Equal(got, []errcode.Code{want}) {
			t.Errorf("version %d: %v, want %v", version, got, want)
		}
	}
}

// An invalid request is reported as invalid, not as unauthorized.
func TestValidationPrecedesAuthorization(t *testing.T) {
	coordinator := kmsg.NewPtrFindCoordinatorRequest()
	coordinator.Version, coordinator.CoordinatorType, coordinator.CoordinatorKey = 3, -1, "g"
	producers := kmsg.NewPtrDescribeProducersRequest()
	producers.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: "b/d", Partitions: []int32{0}}}
	for _, req := range []kmsg.Request{coordinator, producers} {
		authorizer := &Judge{Rules: access.NewRules(&access.Settings{}, image.Empty(), true), Subject: user("alice"),
			Image: image.Empty()}
		if got := authorizationCodes(t, authorizer, req); len(got) > 0 {
			t.Errorf("%s: rejected with %v", kmsg.NameForKey(req.Key()), got)
		}
	}
}

func user(name string) *access.Subject {
	return &access.Subject{Principal: access.Principal{Type: "User", Name: name}, Host: "10.0.0.1"}
}
