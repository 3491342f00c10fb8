package lifecycle

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
)

// A controller whose registration is rejected with UNSUPPORTED_VERSION retries, unless it can wait for metadata.version
// to rise in its own metadata image.
func TestRejectedControllerRetries(t *testing.T) {
	for level, again := range map[int16]bool{0: true, 14: false, 15: true} { // any order: independent cases
		draft := image.Empty().Draft()
		feature := &image.FeatureLevelRecord{Name: image.MetadataVersion, Level: max(level, 7)}
		if err := draft.Replay(feature); err != nil {
			t.Fatal(err)
		}
		img, err := draft.Freeze(image.At{})
		if err != nil {
			t.Fatal(err)
		}
		if level == 0 { // the controller has not loaded any metadata yet
			img = image.Empty()
		}
		l := New(&env.Env{Committed: img, Config: &config.Node{Broker: true, Controller: true}}, nil, nil, nil)
		l.OnControllerRegistered(l.controller,
			&kmsg.ControllerRegistrationResponse{ErrorCode: int16(errcode.UnsupportedVersion)})
		if l.controllerRegistered == again {
			t.Errorf("at level %d the controller retries: %t", level, !l.controllerRegistered)
		}
	}
}
