package query

import (
	"slices"
	"testing"

	"odradek/core/config"
	"odradek/core/image"
)

func TestControllersAreDescribedOnTheClientsListener(t *testing.T) {
	v := view(t)
	img, err := v.Image.Replay([]image.Record{&image.RegisterControllerRecord{ControllerID: 7,
		EndPoints: []image.Endpoint{{Name: "FIRST", Host: "a", Port: 1}, {Name: "SECOND", Host: "b", Port: 2}}},
	}, image.At{Offset: v.Image.Offset() + 1, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	v.Image = img
	got := OnListener(v, []config.Voter{{ID: 7, Host: "a", Port: 1}, {ID: 8, Host: "c", Port: 3}}, "SECOND")
	if want := []config.Voter{{ID: 7, Host: "b", Port: 2}, {ID: 8, Host: "c", Port: 3}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
