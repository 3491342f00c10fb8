package registry_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/odradektest"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

const registerInt = `POST /subjects/a/versions {"schema":'"int"'} => {"id":1,"version":1,*`

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for range 600 {
		if condition() {
			return
		}
		time.Sleep(time.Second)
	}
	t.Fatal("timed out waiting until ", what)
}

func TestOnlyAWriteCreatesTheTopic(t *testing.T) {
	inMemory(t, func(t *testing.T, k *odradektest.Broker, a api) {
		a.run("GET /subjects => []\nGET /schemas/ids/1 => 40403 *\nPOST /subjects/a/versions {} => 42201 *")
		admin := k.Client().Admin()
		if topics, err := admin.Topics(t.Context()); err != nil || len(topics) != 0 {
			t.Fatalf("topics: %v, %v", topics, err)
		}
		a.run(registerInt + "\n" + registerInt)
		topics, err := admin.Topics(t.Context())
		if err != nil || len(topics) != 1 || len(topics[0].Partitions[0].Replicas) != 3 ||
			len(k.Records("_schemas")) != 1 {
			t.Fatalf("topics: %v, %v", topics, err)
		}
	}, odradektest.Nodes(3))
}

// existingTopic has one key and value on each line, in the forms that other registries write.
const existingTopic = `{"keytype":"NOOP","magic":0} =
{"subject":"a","version":1,"magic":0,"keytype":"SCHEMA"} ={"subject":"a","version":1,"id":21,"schema":'{"type": "int"}'}
{"keytype":"SCHEMA","subject":"a","version":4,"magic":1} ={"id":22,"schema":'"long"',"deleted":false}
{"keytype":"SCHEMA","subject":"a","version":4,"magic":1} ={"id":22,"schema":'"long"',"deleted":true}
{"keytype":"SCHEMA","subject":"old","version":1,"magic":1} ={"id":23,"schema":'{"type":"fixed","name":"a-b","size":1}'}
{"keytype": "SCHEMA", "subject": "gone", "version": 1, "magic": 1} ={"id":40,"schema":'"bytes"'}
{"keytype":"DELETE_SUBJECT","subject":"gone","magic":0} ={"subject":"gone","version":1}
{"subject":null,"magic":0,"keytype":"CONFIG"} ={"compatibilityLevel":"FULL"}
{"keytype":"EXPORTER","magic":0} ={}
not JSON =x`

func TestTakeoverSurvivesCompaction(t *testing.T) {
	const expected = `GET /subjects => ["a","old"]
		GET /subjects/a/versions?deleted=true => [1,4]
		GET /subjects/a/versions => [1]
		GET /schemas/ids/21/schema => {"type": "int"}
		GET /schemas/ids/22/schema => "long"
		POST /subjects/a/versions {"schema":'"int"'} => {"id":21,"version":1,*
		POST /subjects/old/versions {"schema":'{"name":"a-b","type":"fixed","size":1}'} => {"id":23,"version":1,*`
	inMemory(t, func(t *testing.T, k *odradektest.Broker, a api) {
		for line := range strings.SplitSeq(expand(existingTopic), "\n") {
			key, value, _ := strings.Cut(line, " =")
			k.Send("_schemas", odradektest.Message{Key: []byte(key), Value: append([]byte(nil), value...)})
		}
		a.run(expected + `
			DELETE /config => {"compatibilityLevel":"FULL"}
			DELETE /subjects/gone?permanent=true => [1]`)
		eventually(t, "compaction has removed the deleted subject and its tombstones", func() bool {
			k.Advance(20 * time.Second)
			k.Send("_schemas", odradektest.Message{Key: []byte("roll"), Value: []byte("x"), Timestamp: time.Now()})
			for _, r := range k.Records("_schemas") {
				if strings.Contains(string(r.Key), "gone") {
					return false
				}
			}
			return true
		})
		k.PowerOff(1)
		k.Start(1)
		a.run(expected + `
			GET /schemas/ids/40 => 40403 *
			GET /config => {"compatibilityLevel":"BACKWARD"}
			POST /subjects/a/versions {"schema":'"double"'} => *"version":5,*`)
		// The start has left a gap, whose record repeats the highest ID that the registry knew.
		records := k.Records("_schemas")
		if gap := string(records[len(records)-2].Value); !strings.Contains(gap, `".":40`) {
			t.Errorf("the registry has forgotten ID 40: %s", gap)
		}
	}, odradektest.Topic("_schemas", 1, "segment.ms=100", "delete.retention.ms=100", "min.cleanable.dirty.ratio=0"))
}

func TestAnUnsafeTopicIsReadOnly(t *testing.T) {
	for fix, topic := range map[string]odradektest.Option{
		"exactly one":            odradektest.Topic("_schemas", 2),
		"cleanup.policy=compact": odradektest.Topic("_schemas", 1, "cleanup.policy=delete"),
	} {
		inMemory(t, func(_ *testing.T, _ *odradektest.Broker, a api) {
			a.run("GET /subjects => []\n" + `POST /subjects/a/versions {"schema":'"int"'} => 50001 *` + fix + "*")
		}, topic)
	}
}

func TestWritesYieldToAnotherRegistry(t *testing.T) {
	inMemory(t, func(t *testing.T, k *odradektest.Broker, a api) {
		a.run(registerInt)
		_, err := k.Client().Do(t.Context(), clientlib.Operation{MaxVersion: 3,
			Target: proto.Coordinator(proto.GroupCoordinator, "schema-registry"),
			Request: &kmsg.JoinGroupRequest{Group: "schema-registry", ProtocolType: "sr", SessionTimeoutMillis: 10_000,
				RebalanceTimeoutMillis: 10_000, Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "v0"}}},
			Refused: func(r kmsg.Response) errcode.Code { return errcode.Code(r.(*kmsg.JoinGroupResponse).ErrorCode) }})
		must(t, err)
		a.run(registerInt + "\nDELETE /subjects/a => 42205 *another schema registry*")
		eventually(t, "the member has expired", func() bool { return a.send("DELETE /subjects/a") == "[1]" })
	})
}

func TestFullDisk(t *testing.T) {
	inMemory(t, func(_ *testing.T, k *odradektest.Broker, a api) {
		a.run(registerInt)
		k.FillDisk(1)
		a.run(registerInt + `
			POST /subjects/a/versions {"schema":'"long"'} => 50002 *add space*
			GET /subjects/a/versions => [1]`)
		k.FreeDisk(1)
		a.run(`POST /subjects/a/versions {"schema":'"long"'} => {"id":2,"version":2,*`)
	})
}

// placeTopic creates the schemas topic on the given replicas. The tests keep it off broker 1, which serves their
// requests.
func placeTopic(t *testing.T, k *odradektest.Broker, replicas ...int32) {
	_, err := k.Client().Do(t.Context(), clientlib.Operation{Target: proto.Broker(1),
		Request: &kmsg.CreateTopicsRequest{TimeoutMillis: 10_000, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: "_schemas", NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}}}}}})
	must(t, err)
}

func TestLookupsOutlastAnOutage(t *testing.T) {
	inMemory(t, func(t *testing.T, k *odradektest.Broker, a api) {
		placeTopic(t, k, 2)
		a.run(registerInt)
		k.Kill(2)
		a.run(registerInt + `
			GET /schemas/ids/1/schema => "int"
			GET /subjects/a/versions/latest/schema => "int"
			GET /schemas/ids/2 => 50002 *no leader*
			GET /subjects => 50002 *
			POST /subjects/a/versions {"schema":'"long"'} => 50002 *`)
		k.Kill(1)
		k.Start(1)
		a.run("GET /schemas/ids/1 => 50301 *no leader*")
		k.Start(2)
		a.run(registerInt)
	}, odradektest.Nodes(2))
}

func TestKnownIDsWaitOnlyOnceInAnOutage(t *testing.T) {
	inMemory(t, func(t *testing.T, k *odradektest.Broker, a api) {
		placeTopic(t, k, 2)
		a.run(registerInt)
		k.Kill(2)
		a.run(`GET /schemas/ids/1/schema?subject=other => "int"`)
		before := time.Now() // the clock is simulated
		for _, query := range []string{"", "?subject=a", "?subject=other"} {
			a.run(`GET /schemas/ids/1/schema` + query + ` => "int"`)
		}
		if waited := time.Since(before); waited > time.Second {
			t.Errorf("known IDs took %v", waited)
		}
		a.run(`GET /schemas/ids/2?subject=other => 50002 *no leader*`)
		k.Start(2)
		a.run(`POST /subjects/:.x:other/versions {"schema":'"long"'} => {"id":1,*
			GET /schemas/ids/1/schema?subject=other => "long"`)
	}, odradektest.Nodes(2))
}

// An unclean election has the same effect on the topic as a restore from an old backup.
func TestLostRecordsAreForgottenButTheirIDsAreNotReused(t *testing.T) {
	for _, newRecords := range []int{0, 1, 3} { // the new log is shorter than the old one, as long, or longer
		inMemory(t, func(t *testing.T, k *odradektest.Broker, a api) {
			placeTopic(t, k, 2, 3)
			a.run(registerInt)
			k.Stop(3)
			a.run(`POST /subjects/lost/versions {"schema":'"long"'} => {"id":2,*`)
			k.Kill(2)
			k.Start(3)
			k.Cut(1, 3)
			must(t, k.Client().Admin().ElectUnclean(t.Context(), clientlib.TopicPartition{Topic: "_schemas"}))
			for range newRecords {
				k.Send("_schemas", odradektest.Message{Key: []byte(`{"keytype":"NOOP","magic":0}`)})
			}
			k.Heal()
			a.run(`GET /subjects => ["a"]
				GET /schemas/ids/2 => 40403 *
				POST /subjects/new/versions {"schema":'"string"'} => {"id":3,*
				PUT /mode/lost {"mode":"IMPORT"} => {"mode":"IMPORT"}
				POST /subjects/lost/versions {"schema":'"long"',"id":2} => {"id":2,*`)
		}, odradektest.Nodes(3))
	}
}
