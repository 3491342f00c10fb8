package recording

import (
	"bytes"
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/tier/tiermsg"
)

func TestRestoredSettingsAreMasked(t *testing.T) {
	user := "alice"
	req := &tiermsg.RestoreBackupRequest{Topics: []tiermsg.RestoreTopic{{Name: "orders"}}, Settings: []image.Record{
		&image.UserScramCredentialRecord{Name: user, Salt: []byte("secret"), StoredKey: []byte("secret")},
		&image.AccessControlEntryRecord{Principal: "User:" + user},
		&image.ClientQuotaRecord{Entity: []image.QuotaEntity{{Type: "user", Name: &user}}},
	}}
	piece, _ := recordEvents(&contract.Event{Kind: contract.EvRequest,
		Request: &contract.Request{Key: api.RestoreBackup, Body: req}})
	if bytes.Contains(piece, []byte(user)) || bytes.Contains(piece, []byte("secret")) {
		t.Errorf("the recording has a user name or a key: %q", piece)
	}
	step, err := readLastStep(piece)
	if err != nil {
		t.Fatal(err)
	}
	if got := step.Event.Request.Body.(*tiermsg.RestoreBackupRequest); len(got.Settings) != 3 ||
		got.Topics[0].Name != "orders" {
		t.Errorf("read %+v", got)
	}
}
