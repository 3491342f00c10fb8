package chart

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"odradek/internal/e2e/pods"
	"odradek/node/configref"
)

//go:embed cases/settings.yaml
var settingCases []byte

// settingCase is an entry of cases/settings.yaml.
type settingCase struct {
	Name, Values, Scrape string
	Client               []string
	Merged               map[string]string
}

// needsCase matches the properties that must have their own case in cases/settings.yaml, because they affect listeners,
// security or the location of data.
var needsCase = regexp.MustCompile(`listener|^(ssl|sasl|admin|security|delegation|console)\.|authorizer|super\.users|` +
	`\.acl\.|\.dirs?$|\.path$|^controller\.quorum\.(voters|bootstrap|auto)|^(process\.roles|node\.id|broker\.id)$`)

// rejectedProperty is the only property that the chart rejects with any value. cases/values.yaml covers it.
const rejectedProperty = "log.dir"

func (c *settingCase) config() (map[string]any, error) {
	var values struct{ Config map[string]any }
	err := yaml.Unmarshal([]byte(c.Values), &values)
	return values.Config, err
}

// readSettingCases returns the cases of the file, and one that sets each remaining broker property to its default.
func readSettingCases() (cases []settingCase, properties int, err error) {
	if err := yaml.Unmarshal(settingCases, &cases); err != nil {
		return nil, 0, err
	}
	covered := map[string]bool{rejectedProperty: true}
	for _, c := range cases {
		config, err := c.config()
		if err != nil {
			return nil, 0, fmt.Errorf("%s: %w", c.Name, err)
		}
		for key := range config {
			covered[key] = true
		}
	}
	rest := map[string]string{}
	for _, p := range configref.All() {
		if p.Scope != configref.Broker || p.Key == rejectedProperty {
			continue
		}
		if properties++; covered[p.Key] {
			continue
		}
		if needsCase.MatchString(p.Key) {
			return nil, 0, fmt.Errorf("add the property %s to internal/e2e/cmd/chart/cases/settings.yaml", p.Key)
		}
		if rest[p.Key] = p.Default; strings.HasSuffix(p.Key, ".replication.factor") {
			rest[p.Key] = "1" // the case has one node
		}
	}
	values, err := json.Marshal(map[string]any{"config": rest})
	last := settingCase{Name: "all other properties", Values: string(values), Scrape: "/metrics/detail"}
	return append(cases, last), properties, err
}

// checkSettings runs each case in a namespace of its own.
func checkSettings(ctx context.Context, host *pods.Host, chart string) error {
	h, err := newHelm(host.Dir, chart)
	if err != nil {
		return err
	}
	cases, properties, err := readSettingCases()
	if err != nil {
		return err
	}
	ca, err := newAuthority(host.NewPath("ca"))
	if err != nil {
		return err
	}
	if err := inParallel(cases, 4, func(i int, c *settingCase) error {
		r := &staticRelease{settingCase: c, host: host, ca: ca, namespace: fmt.Sprint("case", i)}
		if err := r.check(ctx, h); err != nil {
			return fmt.Errorf("case %q: %w", c.Name, err)
		}
		return nil
	}); err != nil {
		return err
	}
	fmt.Printf("%d broker properties reach the nodes in %d releases; probes, Services, scrapes, clients and the "+
		"preflight Job work\n", properties, len(cases))
	return nil
}
