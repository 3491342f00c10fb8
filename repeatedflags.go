package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/internal/input/repeatflag"
)

// A test requires every command that has flags to be in one of these lists.
var (
	// rejectingCommands manage security, or can delete or move data.
	rejectingCommands = []string{
		"acl add", "acl delete", "acl explain", "acl list", "apply",
		"broker add", "broker drain", "broker move", "broker remove", "broker undrain",
		"broker demote", "broker promote",
		"cluster diagnose",
		"cluster balance", "cluster elect", "cluster features upgrade", "cluster moves", "cluster stop",
		"config alter",
		"group delete", "group delete-offsets", "group reset-offsets",
		"kubernetes init", "kubernetes preflight",
		"mirror alter", "mirror create", "mirror delete", "mirror failover", "mirror pause", "mirror promote",
		"mirror rejoin", "mirror resume",
		"profile delete",
		"quorum add", "quorum remove", "quorum replace", "quorum unregister",
		"quota delete", "quota set", "recover",
		"schema config", "schema delete", "schema import", "schema register", "group redrive",
		"restore", "tier claim", "cluster features downgrade",
		"tier accept-corruption", "tier delete-kept", "tier release-lost-key", "tier release-point",
		"topic alter", "topic delete",
		"topic delete-records", "topic export", "topic import", "group delete-internal-topics",
		"token create", "token expire", "token list", "token renew",
		"txn abort",
		"user add", "user delete", "user list", "user groups add", "user groups list", "user groups remove",
	}
	warningCommands = []string{
		"broker dirs", "check",
		"cluster", "cluster health", "cluster info", "cluster start", "cluster status", "cluster features",
		"config describe", "config explain", "config show", "console", "consume", "doctor", "dump", "export",
		"group describe", "group list", "produce", "profile add", "profile list", "profile use",
		"quorum status", "quota list", "recording save", "replay", "serve", "sim", "sim shrink", "test-broker",
		"schema audit", "schema check", "schema export", "schema get", "schema list",
		"cluster api-versions", "config subscriptions", "group topology", "topic offsets", "topic partitions",
		"txn producers", "cluster healing",
		"backup create", "backup list", "tier status", "tier verify", "mirror status", "mirror verify",
		"topic create", "topic describe", "topic list", "txn describe", "txn find-hanging", "txn list", "version",
	}
)

// rejectingFlags are the exceptions in warningCommands: a dropped value could disable security or discard data.
var rejectingFlags = map[string][]string{
	"console": {"listen", "read-only"},
	"serve":   {"accept-data-loss", "config", "discard-metadata", "leave-quorum", "replace"},
}

// onRepeatedFlag returns the response to a single-value flag that has conflicting values.
func onRepeatedFlag(cmd *cobra.Command, flag string) repeatflag.Action {
	name := commandName(cmd)
	if slices.Contains(warningCommands, name) && !slices.Contains(rejectingFlags[name], flag) {
		return repeatflag.Warn
	}
	return repeatflag.Reject
}

func commandName(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ")
}
