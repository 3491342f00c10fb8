package registry_test

import (
	"testing"

	"odradek/clientlib"
	"odradek/clientlib/odradektest"
	"odradek/core/config"
)

// In each case, the schemas topic loses ID 2. The broker that assigned the ID may then restart, so that it loses its
// in-memory copy too.
func TestLostIDsAreNotReusedAfterARestart(t *testing.T) {
	elect := func(t *testing.T, k *odradektest.Broker) {
		k.Kill(2)
		k.Start(3)
		must(t, k.Client().Admin().ElectUnclean(t.Context(), clientlib.TopicPartition{Topic: "_schemas"}))
	}
	for name, c := range map[string]struct {
		lose    func(*testing.T, *odradektest.Broker)
		restart bool
		want    string
	}{
		"an unclean election":               {elect, false, `{"id":3,*`},
		"an unclean election and a restart": {elect, true, ""},
		"a restore without the brokers' properties": {func(t *testing.T, k *odradektest.Broker) {
			admin := k.Client().Admin()
			must(t, admin.AlterConfigs(t.Context(), clientlib.BrokerResource(1), false,
				clientlib.ConfigChange{Name: config.RegistryAssignedKey, Op: clientlib.ConfigDelete}))
			must(t, admin.AlterConfigs(t.Context(), clientlib.EveryBroker(), false,
				clientlib.ConfigChange{Name: config.RegistryRestoredKey, Value: "point-1"}))
			elect(t, k)
		}, false, ""},
	} { // any order: independent
		inMemory(t, func(t *testing.T, k *odradektest.Broker, a api) {
			placeTopic(t, k, 2, 3)
			a.run(registerInt)
			k.Stop(3)
			a.run(`POST /subjects/lost/versions {"schema":'"long"'} => {"id":2,*`)
			c.lose(t, k)
			if c.restart {
				k.Kill(1)
				k.Start(1)
			}
			a.run(`GET /subjects => ["a"]
				POST /subjects/new/versions {"schema":'"string"'} => ` + c.want + `*`)
			if got := a.send("GET /schemas/ids/2"); got[:5] != "40403" {
				t.Errorf("after %s, ID 2 is %s", name, got)
			}
		}, odradektest.Nodes(3))
	}
}
