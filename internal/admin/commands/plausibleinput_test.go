package commands

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"odradek/clientlib"
	"odradek/internal/admin/console"
	"odradek/internal/base/input/repeatflag/flagtest"
)

func TestHabitsOfRPKAndKcat(t *testing.T) {
	address := startAuthorizingBroker(t)
	expect(t, "topic produce -t t -k user1 --brokers "+address, 0, "the separator, not the key")
	expect(t, "topic consume t --num 2 -b "+address, 0, "hello\nhello\n")
	expect(t, "acl create --allow-principal ann --operation read --topic t", 0, "User:ann")
	expect(t, "user create ann --dry-run", 0, "would create")
	expect(t, "consume t -F kcat.conf", 5, "--config FILE")
	for line, want := range map[string]string{
		"topic consume t -o beginning": "use --from", "consume t -c 1": "-n COUNT", "consume t -f json": "-o json",
		"consume t -f %s": "--kcat", "produce t -K:": "-k SEPARATOR", "topic list --format json": "-o json",
		"topic list -X brokers=x": "-b HOST:PORT", "config describe -b " + address: "only --bootstrap",
		"user create ann -p x": "--new-password-file", "group seek g --to start": "reset-offsets",
		"topic add-partitions t --num 2": "-p TOTAL", "security acl list": "odradek acl", "-L": "odradek topic list",
	} {
		expect(t, line, exitUsage, want)
	}
	for _, cmd := range flagtest.Commands(Root(nil)) {
		if cmd.Flags().Lookup("bootstrap") != nil && cmd.Flags().ShorthandLookup("b") == nil {
			t.Errorf("%s has no -b", commandName(cmd))
		}
	}
}

func TestEveryNumericFlagIsDecimal(t *testing.T) {
	for _, cmd := range flagtest.Commands(Root(nil)) {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if kind := f.Value.Type(); !strings.Contains(kind, "int") && !strings.Contains(kind, "float") {
				return
			}
			if err := f.Value.Set("010"); err != nil || strings.Trim(f.Value.String(), "[]") != "10" {
				t.Errorf("%s --%s 010: got %s, %v", commandName(cmd), f.Name, f.Value, err)
			}
			for _, text := range []string{"1k", "NaN", "0-3"} {
				if err := f.Value.Set(text); err == nil || !strings.Contains(err.Error(), "such as") {
					t.Errorf("%s --%s %s: the error is %v", commandName(cmd), f.Name, text, err)
				}
			}
		})
	}
}

func TestPlausibleInput(t *testing.T) {
	startAuthorizingBroker(t)
	t.Chdir(t.TempDir())
	writeFile(t, "array", `{"records":[`+strings.Repeat("{},", 400_000)+"{}]}")
	for line, want := range map[string]string{
		"topic create a --if-not-exists true": "--if-not-exists=true",
		"topic delete t --topic --dry-run":    "--topic has no value",
		"group list --state active":           "Stable", "txn list --state open": "Ongoing",
		"txn abort id --partition 0":   "all its partitions",
		"consume t --from @1769860800": "@1769860800000", "consume t --from 1769860800000000": "13 digits",
		"topic list --timeout -5s": "minimum is 1ms", "topic alter t --delete a,b": "repeat the flag",
		"cluster moves --throttle=": "is empty",
		"topic import t array":      "JSON values",
	} {
		expect(t, line, exitUsage, want)
	}
	for line, warning := range map[string]string{
		"group reset-offsets g --topic t --to-datetime 2200-01-01": "in the future",
		"group reset-offsets g --topic t --to-offset 99":           "nearest offset",
		"group reset-offsets g --all-topics --to-earliest":         "nothing to reset",
		"quota set --user ann,bob --produce 1MB":                   "not a list",
		"quota set --user default --produce 1MB":                   "--default-user",
		"topic create a 3 --dry-run":                               "use -p",
		"topic create a -c retention.ms=7 --dry-run":               "retention.ms=7d",
		"topic create a -c flush.ms=1 -c flush.ms=2 --dry-run":     "twice",
		"topic delete t* --if-exists":                              "not a wildcard",
		"acl list --topic t*":                                      "not a wildcard",
		"produce t -H a=1,b=2":                                     "repeat -H",
		"cluster balance --undo-file=~/undo --sample 0":            "$HOME",
	} {
		expect(t, line, 0, warning)
	}
	expect(t, "topic create a -c retention.ms=1y", exitFailed, "such as 7d")

	writeFile(t, "keyed", `{"key":"k","value":"","partition":0}`+"\n"+`{"key":"k","value":"","partition":1}`)
	writeFile(t, "old", `{"value":"","timestamp":1000,"partition":0}`)
	writeFile(t, "untimed", `{"value":"","timestamp":-1,"partition":0}`)
	expect(t, "topic create u -p 2 -c retention.ms=-1", 0, "")
	expect(t, "topic import u keyed --dry-run", 0, "--repartition")
	for range 2 {
		expect(t, "topic import u untimed", 0, "")
		expect(t, "topic delete-records u --before -30d --yes", exitFailed, "has no timestamp")
		expect(t, "topic import u old", 0, "")
	}
	expect(t, "topic delete-records u --before -30d --yes", 0, "u\t0\t0\t4\t4")
}

const denyRequest = "POST /acls/create permission=DENY&pattern=LITERAL&operation=READ&"

// sharedInputs have a command and a console request in which VALUE stands for the input. Both must reject or accept
// each input with the given text.
var sharedInputs = []struct {
	line, request      string
	rejected, accepted map[string]string
}{
	{"acl add --operation read --topic t --deny VALUE", denyRequest + "type=TOPIC&name=t&principal=VALUE",
		map[string]string{"a,b": "contains a comma", "Role:x": "User:NAME or Group:NAME", "Group:": "is empty",
			"CN=a, O=b": "CN=a,O=b", "a\tb": "control characters"},
		map[string]string{"Group:temp*": "not a wildcard", "Group:a,b": "not a list", "svc-*": "not a wildcard",
			"group: devs": "Group:devs", "user:ann": "User:ann"}},
	{"acl add --operation read --deny a --topic VALUE", denyRequest + "type=TOPIC&principal=a&name=VALUE",
		map[string]string{"logs-*": "not a wildcard", "a,b": "249 letters"}, map[string]string{"*": ""}},
	{"acl add --operation read --deny a --group VALUE", denyRequest + "type=GROUP&principal=a&name=VALUE",
		map[string]string{"g*": "not a wildcard"}, map[string]string{"*-dev": "not a wildcard", "a,b": "not a list"}},
	{"acl add --operation read --deny a --topic t --host VALUE",
		denyRequest + "type=TOPIC&principal=a&name=t&host=VALUE",
		map[string]string{"web-1": "10.0.0.0/8", "10.0.*": "10.0.0.0/8"},
		map[string]string{"10.0.0.7": "", "0.0.0.0": "matches no client"}},
	{"user add VALUE --dry-run", "POST /users/create password=p&repeated=p&name=VALUE",
		map[string]string{"*": "one user", "User:a": "without User:"}, map[string]string{"ann": ""}},
	{"user groups add ann VALUE", "POST /user/groups/add name=ann&groups=VALUE",
		map[string]string{"*": "name each group", "a,b": "contains a comma"}, map[string]string{"Group:ops": ""}},
	{"quota set --produce 1MB --user VALUE", "POST /quota/set produce=1MB&user=VALUE",
		map[string]string{"*": "not a wildcard", "Group:devs": "no quotas"}, map[string]string{"ann": ""}},
	{"quota set --user a --produce VALUE", "POST /quota/set user=a&produce=VALUE",
		map[string]string{"10Mb": "bits", "500.000": "separators", "1 5MB": "such as 10MB", "0": "such as 10MB"},
		map[string]string{"1.5 MiB/s": "", "500 000": ""}},
	{"quota set --user a --mutations VALUE", "POST /quota/set user=a&mutations=VALUE",
		map[string]string{"10%": "above 0", "NaN": "above 0"}, map[string]string{"10/s": ""}},
	{"topic alter t -c Retention.ms=VALUE", "POST /topic/config name=t&key=Retention.ms&value=VALUE",
		map[string]string{"6M": "minutes or months"}, map[string]string{" 30 days": ""}},
	{"group reset-offsets g --topic t --to-datetime VALUE", "GET /reset id=g&to=time&value=VALUE",
		map[string]string{"@1769860800": "@1769860800000", "1769860800": "@1769860800000", "20260131": "ambiguous",
			"20260131120000": "13 digits", "+1h": "in the past", "01/02/2026": "such as", "1 30m": "such as"},
		map[string]string{"@1769860800000": "", "1h 30m ago": ""}},
	{"group reset-offsets g --topic t --to-offset VALUE", "GET /reset id=g&to=offset&value=VALUE",
		map[string]string{"-1": "only a shift", "1,000": "such as"}, map[string]string{"09": ""}},
}

func TestCLIAndConsoleShareValidation(t *testing.T) {
	web, err := console.New(console.Options{Cluster: clientlib.Config{Bootstrap: startAuthorizingBroker(t)},
		Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer web.Close()
	expect(t, "group reset-offsets g --topic t --to-latest --execute", 0, "")
	for _, c := range sharedInputs {
		for code, inputs := range map[int]map[string]string{exitUsage: c.rejected, 0: c.accepted} {
			for value, want := range inputs {
				parts := strings.Fields(strings.ReplaceAll(c.request, "VALUE", url.QueryEscape(value)))
				if parts[0] == http.MethodGet {
					parts[1] += "?" + parts[2]
				}
				request := httptest.NewRequest(parts[0], "http://127.0.0.1"+parts[1], strings.NewReader(parts[2]))
				request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
				page := httptest.NewRecorder()
				web.ServeHTTP(page, request)
				if (page.Code >= http.StatusBadRequest) != (code != 0) || !strings.Contains(page.Body.String(), want) {
					t.Errorf("%s with %q: status %d, want %q", c.request, value, page.Code, want)
				}
				args := strings.Fields(c.line)
				for i := range args {
					args[i] = strings.ReplaceAll(args[i], "VALUE", value)
				}
				if r := runCommand(t, "", args...); r.code != code || !strings.Contains(r.stdout+r.stderr, want) {
					t.Errorf("%q: %+v, want exit code %d and %q", args, r, code, want)
				}
			}
		}
	}
}
