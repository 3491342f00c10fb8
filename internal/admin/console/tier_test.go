package console

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
)

func TestTieredTopicShowsRemoteSize(t *testing.T) {
	at := startNode(t, "tier.url=file://"+t.TempDir(), "remote.log.storage.system.enable=true", "tier.segment.ms=1",
		"remote.log.manager.task.interval.ms=20")
	client, err := clientlib.New(clientlib.Config{Bootstrap: at})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if _, err := client.Admin().CreateTopics(t.Context(), false, clientlib.NewTopic{Name: "plain"}, clientlib.NewTopic{
		Name: "tiered", Configs: []clientlib.ConfigValue{{Name: "remote.storage.enable", Value: "true"}}}); err != nil {
		t.Fatal(err)
	}
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.post(http.StatusOK, "/produce", "topic", "tiered", "value", "hello")
	for path, want := range map[string]string{"/topics": " B remote", "/topic": "watermark Local size Remote size"} {
		for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
			page := visibleText(p.get(path, "name", "tiered"))
			if strings.Contains(page, want) {
				break
			} else if time.Now().After(end) {
				t.Fatalf("%s lacks %q: %s", path, want, page)
			}
		}
	}
	if page := visibleText(p.get("/topic", "name", "plain")); strings.Contains(page, "Remote size") {
		t.Errorf("a topic that is not tiered: %s", page)
	}
}
