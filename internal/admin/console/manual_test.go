package console

import (
	"html"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/internal/base/trouble"
)

// checkLink fails the test unless the console serves the link, and the page has a heading with the link's anchor.
func (p *browser) checkLink(from, link string) {
	p.t.Helper()
	base, _ := url.Parse(from)
	to, err := base.Parse(link)
	if err != nil {
		p.t.Fatal(err)
	}
	page := p.get(to.Path)
	if to.Fragment != "" && !regexp.MustCompile(`<h\d id="`+regexp.QuoteMeta(to.Fragment)+`">`).MatchString(page) {
		p.t.Errorf("%s: the link %s leads to no heading", from, link)
	}
}

// sectionsInSource returns each section of the troubleshooting and recovery pages that the files refer to.
func sectionsInSource(t *testing.T, patterns ...string) (sections []string) {
	reference := regexp.MustCompile(`(?:\b(Recovery)?Page \+ "|troubleshooting\.md)(#[\w-]+)"`)
	for _, pattern := range patterns {
		names, _ := filepath.Glob(pattern)
		for _, name := range names {
			source, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range reference.FindAllStringSubmatch(string(source), -1) {
				page := trouble.Page
				if m[1] != "" {
					page = trouble.RecoveryPage
				}
				sections = append(sections, page+m[2])
			}
		}
	}
	return sections
}

func TestFindingsLinkToHeadings(t *testing.T) {
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: startNode(t)}})
	sections := sectionsInSource(t, "../../../internal/base/trouble/*.go", "../../../clientlib/health/*.go",
		"pages/*.html")
	for _, want := range []string{trouble.LostNode, trouble.Voters, trouble.Page + "#hanging-transaction"} {
		if !slices.Contains(sections, want) {
			t.Fatalf("the search of the source code missed %s", want)
		}
	}
	for _, section := range slices.AppendSeq(sections, maps.Values(sectionsByKey)) {
		p.checkLink("/", nextStepOf(health.Trouble{Next: section}).URL)
		p.checkLink("/", "/"+section)
	}
}

func TestNextStep(t *testing.T) {
	const page = "/" + trouble.Page
	for _, c := range []struct {
		finding health.Trouble
		want    nextStep
	}{
		{trouble.Fenced(3, ""), nextStep{"", "/" + trouble.LostNode, "Recovery: Broker down"}},
		{trouble.Behind(3, 1, 2), nextStep{trouble.Behind(3, 1, 2).Next, page + "#under-replicated-partitions",
			"Troubleshooting: Under-replicated partitions"}},
		{health.Trouble{Key: "new", Next: "odradek doctor"}, nextStep{Action: "odradek doctor"}},
	} {
		if got := nextStepOf(c.finding); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.finding.Key, got, c.want)
		}
	}
}

// TestManualIsServed requests every page in the source tree, and follows every link on it.
func TestManualIsServed(t *testing.T) {
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: startNode(t)}})
	link := regexp.MustCompile(`<(?:a href|img src)="([^"/][^"]*)"`)
	followed := 0
	err := fs.WalkDir(os.DirFS("../../../docs"), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".md") || strings.HasPrefix(name, "bench/") {
			return err
		}
		_, article, _ := strings.Cut(p.get(manualRoot+name), "<article")
		for _, m := range link.FindAllStringSubmatch(article, -1) {
			if !strings.Contains(m[1], "://") {
				p.checkLink(manualRoot+name, html.UnescapeString(m[1]))
				followed++
			}
		}
		return nil
	})
	if err != nil || followed < 100 {
		t.Errorf("followed %d links, error %v", followed, err)
	}
	p.wantText(p.get(manualRoot), "Troubleshooting")
	for _, name := range []string{"missing.md", "operations", "docs.go", "%2e%2e/go.mod"} {
		p.getStatus(http.StatusNotFound, manualRoot+name)
	}
}

func TestManualRequiresAuthentication(t *testing.T) {
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: startNode(t)}, Mechanisms: []string{"PLAIN"}})
	for _, path := range []string{"/" + trouble.Page, manualRoot + "pictures/seed.png"} {
		p.wantText(p.get(path), "Use your Kafka credentials")
	}
}

func TestOverviewOfBrokerDown(t *testing.T) {
	found := (&health.State{
		Brokers: []clientlib.Registered{
			{Broker: clientlib.Broker{ID: 1}}, {Broker: clientlib.Broker{ID: 2}, Fenced: true}},
		Topics: []clientlib.Topic{{Name: "t", Partitions: []clientlib.Partition{
			{Partition: 0, Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1}},
			{Partition: 1, Leader: 1, Replicas: []int32{1}, ISR: []int32{1}}}}},
	}).Assess()
	var out strings.Builder
	page := &view{Page: &overviewPage{state: &state{Report: found}}}
	if err := templates()["overview"].ExecuteTemplate(&out, "frame.html", page); err != nil {
		t.Fatal(err)
	}
	(&browser{t: t}).wantText(out.String(), "1 problem: broker 2", "Warning Broker 2",
		"1 of 2 partitions is under-replicated. No partition is offline.",
		"Under-replicated partitions 1 Offline partitions 0")
	if link := `<a href="/` + trouble.LostNode + `">`; !strings.Contains(out.String(), link) {
		t.Errorf("the page lacks %s:\n%s", link, &out)
	}
}
