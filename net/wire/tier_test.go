package wire

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
	"odradek/internal/testkit/allocs"
)

var tierKeys = []api.Key{api.AlterTier, api.ManageTier, api.RestoreBackup}

// fillAll sets consecutive fields to different values, so that a round trip detects an omitted or swapped field.
func fillAll(v reflect.Value, next *int64) {
	*next = *next%120 + 1
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Name != "Version" {
				fillAll(v.Field(i), next)
			}
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		fallthrough
	case reflect.Array:
		for i := range v.Len() {
			fillAll(v.Index(i), next)
		}
	case reflect.Interface:
		v.Set(reflect.ValueOf(&image.AccessControlEntryRecord{Principal: "User:a"}))
	case reflect.String:
		v.SetString(string(rune('0' + *next)))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Uint8, reflect.Uint64:
		v.SetUint(uint64(*next))
	default:
		v.SetInt(*next)
	}
}

func filled[T any](message T) T {
	fillAll(reflect.ValueOf(message).Elem(), new(int64))
	return message
}

func TestTierMessagesRoundTrip(t *testing.T) {
	for _, key := range tierKeys {
		req := filled(tiermsg.RequestForKey(key))
		if got, err := decodeBody(key, 0, req.AppendTo(nil)); err != nil || !reflect.DeepEqual(got, req) {
			t.Errorf("%v: wrote %+v, read %+v, %v", key, req, got, err)
		}
		for _, resp := range []kmsg.Response{req.ResponseKind(), filled(req.ResponseKind())} {
			_, got, err := DecodeResponse(req, AppendResponse(nil, 1, resp)[4:])
			if err != nil || !reflect.DeepEqual(got, resp) {
				t.Errorf("%v: wrote %+v, read %+v, %v", key, resp, got, err)
			}
		}
	}
	smuggled := &tiermsg.RestoreBackupRequest{Settings: []image.Record{&image.RemoveTopicRecord{}}}
	if _, err := decodeBody(api.RestoreBackup, 0, smuggled.AppendTo(nil)); !errors.Is(err, ErrMalformed) {
		t.Errorf("a record that is not a setting gives %v", err)
	}
}

func FuzzTierMessages(f *testing.F) {
	for i, key := range tierKeys {
		req := tiermsg.RequestForKey(key)
		f.Add(uint8(i), req.AppendTo(nil))
		f.Add(uint8(i), filled(req).AppendTo(nil))
		f.Add(uint8(i), filled(req.ResponseKind()).AppendTo(nil))
	}
	f.Fuzz(func(t *testing.T, n uint8, body []byte) {
		key := tierKeys[int(n)%len(tierKeys)]
		var req kmsg.Request
		var err error
		if cost := allocs.Over(costFixed+costPerByte*uint64(len(body)), func() {
			req, err = decodeBody(key, 0, body)
			_ = tiermsg.RequestForKey(key).ResponseKind().ReadFrom(body)
		}); cost > 0 {
			t.Fatalf("%v: %d bytes allocated for %d", key, cost, len(body))
		}
		if err != nil {
			return
		}
		again := req.AppendTo(nil)
		if second, err := decodeBody(key, 0, again); err != nil || !bytes.Equal(second.AppendTo(nil), again) {
			t.Fatalf("%x is accepted, but its encoding %x is not: %v", body, again, err)
		}
	})
}

func TestTierRequestsByListener(t *testing.T) {
	for _, c := range []struct {
		control, store bool
		want           []api.Key
	}{{false, false, nil}, {false, true, tierKeys[1:]}, {true, false, []api.Key{api.AlterTier, api.RestoreBackup}}} {
		env, versions := &Env{Tier: c.store}, kmsg.NewPtrApiVersionsRequest()
		resp, _ := NewConn(Info{Control: c.control}).apiVersions(0, versions.AppendTo(nil), env)
		for _, key := range tierKeys {
			advertised := slices.ContainsFunc(resp.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool {
				return api.Key(k.ApiKey) == key
			})
			v, _ := NewConn(Info{Control: c.control}).Frame(env, frameOf(1, tiermsg.RequestForKey(key)))
			if want := slices.Contains(c.want, key); advertised != want || v.Submit != want {
				t.Errorf("%+v: %v is advertised: %t, served: %t", c, key, advertised, v.Submit)
			}
		}
	}
}

func TestTierFeatureIsListedOnlyWhileFinalized(t *testing.T) {
	img, _ := image.Empty().Replay([]image.Record{&image.FeatureLevelRecord{Name: tier.Feature, Level: 1}}, image.At{})
	without, with := featuresOf(image.Empty()), featuresOf(img)
	if len(without.Supported) != len(image.Supported()) || len(with.Supported) != len(without.Supported)+1 ||
		len(with.Finalized) != 1 {
		t.Errorf("without: %+v, with: %+v", without, with)
	}
}

func TestTierPermissions(t *testing.T) {
	var acls []image.Record
	for i, op := range []kmsg.ACLOperation{kmsg.ACLOperationDescribe, kmsg.ACLOperationAlter,
		kmsg.ACLOperationClusterAction} {
		acls = append(acls, &image.AccessControlEntryRecord{ID: record.UUID{byte(i + 1)}, ResourceType: 4,
			ResourceName: access.ClusterName, PatternType: 3, Principal: "User:" + op.String(), Host: "*",
			Operation: int8(op), PermissionType: 3})
	}
	img, _ := image.Empty().Replay(acls, image.At{})
	env := &Env{Image: img, Tier: true, Rules: access.NewRules(&access.Settings{}, img, true)}
	for _, c := range []struct {
		req     kmsg.Request
		allowed []string
	}{
		{&tiermsg.ManageTierRequest{}, []string{"DESCRIBE", "ALTER"}},
		{&tiermsg.ManageTierRequest{Action: tiermsg.Claim}, []string{"ALTER"}},
		{&tiermsg.RestoreBackupRequest{}, []string{"ALTER"}},
		{&tiermsg.AlterTierRequest{}, []string{"CLUSTER_ACTION"}},
	} {
		for _, user := range []string{"nobody", "DESCRIBE", "ALTER", "CLUSTER_ACTION"} {
			conn := NewConn(Info{Control: api.Key(c.req.Key()) == api.AlterTier,
				Subject: access.Subject{Principal: access.Principal{Type: "User", Name: user}, Host: "10.0.0.1"}})
			v, err := conn.Frame(env, frameOf(1, c.req))
			if err != nil || v.Submit != slices.Contains(c.allowed, user) {
				t.Fatalf("%+v by %s: submitted: %t, %v", c.req, user, v.Submit, err)
			}
			if out, ok := conn.Next(); ok {
				_, resp, _ := DecodeResponse(c.req, gather(out)[4:])
				code := reflect.ValueOf(resp).Elem().FieldByName("ErrorCode").Interface()
				if code != errcode.ClusterAuthorizationFailed {
					t.Errorf("%+v by %s: %+v", c.req, user, resp)
				}
			}
		}
	}
}
