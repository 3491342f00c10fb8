package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/core/security"
)

// passwordTimeout limits how long a broker that is down delays an upgrade.
const passwordTimeout = 5 * time.Second

func variable(environ []string, name string) (string, bool) {
	for _, v := range environ {
		if value, ok := strings.CutPrefix(v, name+"="); ok {
			return value, true
		}
	}
	return "", false
}

// checkPasswordKeys rejects an upgrade if a password key is missing from users.secret or is empty. It accepts a
// missing Secret, which the upgrade may create.
func (p *preflight) checkPasswordKeys(environ []string) error {
	firstUsers, _ := variable(environ, "ODRADEK_ADD_SCRAM_FILE")
	if _, err := os.Stat(firstUsers); err != nil || p.allowUnready {
		return nil
	}
	for _, key := range []struct{ variable, value string }{
		{"NODE_PASSWORD", "users.nodePasswordKey"}, {"NODE_ALTERNATE_PASSWORD", "users.alternatePasswordKey"},
	} {
		password, exists := variable(environ, key.variable)
		if !exists {
			password = "$(" + key.variable + ")" // Kubernetes does not expand a reference to a missing variable
		}
		option := `user_node="` + password + `"`
		if !slices.ContainsFunc(environ, func(v string) bool { return strings.Contains(v, option) }) {
			continue
		}
		if !exists {
			return fmt.Errorf("users.secret lacks the key that %s names, so a restarted pod could not start; add the "+
				"key before the upgrade or rollback, or correct the value", key.value)
		}
		if password == "" {
			return fmt.Errorf("the password that %s selects in users.secret is empty; generate one with "+
				"openssl rand -hex 24", key.value)
		}
	}
	return nil
}

// checkPassword rejects an upgrade if a running node rejects the password that the new pods would send. It ignores all
// other errors, because the upgrade may repair them.
func (p *preflight) checkPassword(ctx context.Context, node *Node, environ []string) error {
	_, hasPassword := variable(environ, "NODE_PASSWORD")
	if !hasPassword || p.allowUnready || p.installedReplicas == "" || p.installedReplicas == "1" {
		return nil
	}
	client, err := node.Connect(clientlib.Config{ClientID: "odradek-preflight", Timeout: passwordTimeout}, p.domain)
	if err != nil {
		return nil
	}
	defer client.Close()
	cluster, err := client.Admin().Cluster(ctx)
	for _, b := range cluster.Brokers {
		_, brokerErr := client.Admin().LogDirs(ctx, b.ID)
		err = errors.Join(err, brokerErr)
	}
	if err == nil || !strings.Contains(err.Error(), security.Refusal(security.Plain, nil)) {
		return nil
	}
	return errors.New("a running node rejects the node password in users.secret, so a restarted pod could not join " +
		"the cluster; restore the previous password, and follow \"Rotate the node password\" in " +
		"docs/operations/kubernetes.md. To upgrade anyway, set preflight.allowUnreadyPods=true")
}
