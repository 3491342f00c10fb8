package loglevel

import (
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/net/loglimit"
)

// requestOf parses changes such as "a=DEBUG", "a=" (delete), "a=+DEBUG" (append) and "a" (no value).
func requestOf(node, changes string) *kmsg.IncrementalAlterConfigsRequest {
	r := resource{ResourceType: kmsg.ConfigResourceTypeBrokerLogger, ResourceName: node}
	for text := range strings.FieldsSeq(changes) {
		name, value, hasValue := strings.Cut(text, "=")
		c := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value}
		switch {
		case !hasValue:
			c.Value = nil
		case value == "":
			c.Op = kmsg.IncrementalAlterConfigOpDelete
		case value[0] == '+':
			c.Op = kmsg.IncrementalAlterConfigOpAppend
		}
		r.Configs = append(r.Configs, c)
	}
	return &kmsg.IncrementalAlterConfigsRequest{Resources: []resource{r, {ResourceType: kmsg.ConfigResourceTypeTopic}}}
}

func TestAlter(t *testing.T) {
	twice, dryRun := requestOf("1", "root=ERROR"), requestOf("1", "root=ERROR")
	twice.Resources, dryRun.ValidateOnly = append(twice.Resources, twice.Resources[0]), true
	var levels Levels
	for i, c := range []struct {
		req  *kmsg.IncrementalAlterConfigsRequest
		code errcode.Code
		want string // the levels of the request logger and of the group logger
	}{
		{requestOf("1", "root=WARN kafka.request.logger=TRACE"), errcode.None, "TRACE WARN"},
		{requestOf("1", "kafka=FATAL"), errcode.None, "TRACE FATAL"},
		{requestOf("1", "odradek.request= odradek="), errcode.None, "WARN WARN"},
		{dryRun, errcode.None, "WARN WARN"},
		{twice, errcode.InvalidRequest, "WARN WARN"},
		{requestOf("2", "root=INFO"), errcode.InvalidRequest, "WARN WARN"},
		{requestOf("1", "kafka=INFO root="), errcode.InvalidRequest, "WARN WARN"},
		{requestOf("1", "kafka=INFO root"), errcode.InvalidRequest, "WARN WARN"},
		{requestOf("1", "kafka=INFO kafka=INFO"), errcode.InvalidRequest, "WARN WARN"},
		{requestOf("1", "kafka=INFO root=+INFO"), errcode.InvalidRequest, "WARN WARN"},
		{requestOf("1", "kafka=INFO root=OFF"), errcode.InvalidConfig, "WARN WARN"},
		{requestOf("1", "kafka=INFO other=INFO"), errcode.InvalidConfig, "WARN WARN"},
	} {
		code := errcode.Code(levels.Alter(c.req, "1", slog.New(slog.DiscardHandler))[0].ErrorCode)
		got := levels.nameOf(Request) + " " + levels.nameOf(Group)
		if code != c.code || got != c.want || len(c.req.Resources) != 1 {
			t.Errorf("case %d: %v with %s and %d remaining resources", i, code, got, len(c.req.Resources))
		}
	}
}

func TestFilter(t *testing.T) {
	for _, invalid := range []string{"", "loud", "nothing=INFO", "INFO,"} {
		if _, err := Parse(invalid); err == nil {
			t.Errorf("log.level=%s is accepted", invalid)
		}
	}
	levels, err := Parse("warn, odradek.group = debug")
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	byName := func(msg string) Logger { logger, _ := find(msg); return logger }
	log := loglimit.Wrap(slog.New(levels.Filter(slog.NewTextHandler(&out, nil), byName)), loglimit.ByMessage)
	for range 100 {
		log.With("a", 1).Debug("odradek.group")
		log.Info("odradek.node")
	}
	loglimit.Flush(log)
	if strings.Count(out.String(), "\n") != 100 || strings.Count(out.String(), "odradek.group") != 100 {
		t.Errorf("want each DEBUG record, and no trace of the others:\n%s", out.String())
	}
}

func TestManualListsEveryLogger(t *testing.T) {
	page, err := os.ReadFile("../../docs/operations/log-levels.md")
	for name := range strings.FieldsSeq(strings.Join(names[:], " ")) {
		if !strings.Contains(string(page), "`"+name+"`") {
			t.Errorf("the manual lacks %s (%v)", name, err)
		}
	}
}
