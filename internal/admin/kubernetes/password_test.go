package kubernetes

import (
	"context"
	"fmt"
	"strings"
	"testing"
)

func TestPreflightChecksPasswordKeys(t *testing.T) {
	p := preflight{operator: true, resolves: func(context.Context, string) bool { return false }}
	for _, name := range []string{"NODE_PASSWORD", "NODE_ALTERNATE_PASSWORD"} {
		missing := "$(" + name + ")"
		for password, want := range map[string]string{
			"a+b/c=\n": "<nil>", missing: "lacks the key", "": "is empty",
		} {
			environ := []string{`JAAS=module required user_node="` + password + `";`}
			if password != missing {
				environ = append(environ, name+"="+password)
			}
			if err := p.run(t.Context(), environ); err != nil {
				t.Errorf("without the Secret: got %v", err)
			}
			err := p.run(t.Context(), append(environ, "ODRADEK_ADD_SCRAM_FILE="+t.TempDir()))
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s=%q: got %v, want %s", name, password, err, want)
			}
		}
	}
}
