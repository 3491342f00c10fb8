package cli

import (
	"reflect"
	"strings"
	"testing"

	"odradek/internal/base/input/jsonfile/fieldtest"
	"odradek/sim/cli/shrink"
	"odradek/sim/scenario"
)

func TestIncompleteRehearsals(t *testing.T) {
	maps := []string{"settings", "topics.configs"}
	fieldtest.Format{
		Type:     reflect.TypeFor[scenario.Rehearsal](),
		Sample:   `{"settings": {"fetch.max.bytes": "1048576"}, ` + smallCluster[1:],
		Optional: maps, Nullable: maps,
		Read: func(path string) error { _, err := readRehearsal(path); return err },
	}.Run(t)
}

func TestIncompleteDecisionFiles(t *testing.T) {
	options := &scenario.Options{Seed: 1, Profile: scenario.Profile{Name: "single", Rate: "usual"}}
	options.Clients = scenario.Draw(1, scenario.Standard).Clients[:1]
	fieldtest.Format{
		Type: reflect.TypeFor[shrink.Saved](),
		Sample: `{"seed":1,"profile":"single","rate":"usual","oracle":"any","decisions":{
			"faults":[{"kind":"` + scenario.Fault(0).String() + `","at":1,"from":"kind","drawn":2,"node":1,"other":2}],
			"clients":[{"batches":[{"at":1,"drawn":2}],
				"no-reads":true,"steady":true,"no-churn":true,"no-alters":true,"no-trims":true,"no-rights":true}],
			"ends":5,"calm-network":true,"calm-disk":true,"salt":3}}`,
		Optional: []string{"oracle", "decisions.faults.node", "decisions.faults.other", "decisions.calm-network",
			"decisions.calm-disk", "decisions.salt", "decisions.clients.no-reads", "decisions.clients.steady",
			"decisions.clients.no-churn", "decisions.clients.no-alters", "decisions.clients.no-trims",
			"decisions.clients.no-rights"},
		Nullable: []string{"decisions.faults", "decisions.clients", "decisions.clients.batches"},
		Read: func(path string) error {
			_, err := shrink.Read(path, options)
			if err != nil && strings.Contains(err.Error(), "the file has 0 clients") { // Valid for another seed.
				return nil
			}
			return err
		},
	}.Run(t)
}
