package e2e

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"
)

// TestConsoleLogin checks that the console of a node with TLS, SASL and ACLs accepts the cluster's users, and shows
// each user only the topics that the ACLs allow. The node collects consumer lag with its own identity.
func TestConsoleLogin(t *testing.T) {
	t.Parallel()
	s := startSecured(t)
	signInAs := func(user, password, mechanism string) (page string) {
		jar, err := cookiejar.New(nil)
		if err != nil {
			t.Fatal(err)
		}
		browser := http.Client{Jar: jar}
		resp, err := browser.PostForm("http://"+s.admin+"/login", url.Values{"user": {user}, "password": {password}, "mechanism": {mechanism}, "next": {"/topics"}})
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	const topic = `href="/topic?name=t"`
	if page := signInAs("alice", alicesPassword, "SCRAM-SHA-512"); !strings.Contains(page, topic) {
		t.Errorf("alice's topic is missing:\n%s", page)
	}
	if page := signInAs("mallory", "m", "PLAIN"); strings.Contains(page, topic) ||
		!strings.Contains(page, "No topics") {
		t.Errorf("mallory sees a topic without permission:\n%s", page)
	}
	if page := signInAs("alice", "guess", "SCRAM-SHA-512"); !strings.Contains(page, "Incorrect user name or password") {
		t.Errorf("a wrong password:\n%s", page)
	}
	s.odradek(t, "consume", "t", "--group", "g")
	s.odradek(t, "group", "reset-offsets", "g", "--topic", "t", "--to-earliest", "--execute")
	until(t, "the group's lag is exported", func() bool {
		return s.scrape("/metrics/detail").matching("kafka_consumergroup_lag{consumergroup=g,topic=t}") == 1
	})
}
