package commands

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"odradek/internal/testkit/pathcheck"
)

// kafkaToolOptions are the options and subcommands of the tools of Kafka 4.4, without those that all tools have.
var kafkaToolOptions = map[string]string{
	"kafka-acls": `--add --allow-host --allow-principal --cluster --consumer --delegation-token --deny-host
		--deny-principal --force --group --idempotent --list --operation --principal --producer --remove
		--resource-pattern-type --topic --transactional-id --user-principal`,
	"kafka-client-metrics": `--alter --delete --describe --generate-name --interval --list --match --metrics
		--name`,
	"kafka-cluster": `--id --include-fenced-brokers api-versions cluster-id list-endpoints unregister
		unregister-controller`,
	"kafka-configs": `--add-config --add-config-file --all --alter --broker --broker-defaults --broker-logger
		--client --client-defaults --client-metrics --delete-config --describe --entity-default --entity-name
		--entity-type --group --ip --ip-defaults --topic --user --user-defaults`,
	"kafka-consumer-groups": `--all-groups --all-topics --by-duration --delete --delete-offsets --describe
		--dry-run --execute --export --from-file --group --list --members --offsets --reset-offsets --shift-by --state
		--timeout --to-current --to-datetime --to-earliest --to-latest --to-offset --topic --type --validate-regex
		--verbose`,
	"kafka-delegation-tokens": `--create --describe --expire --expiry-time-period --hmac --max-life-time-period
		--owner-principal --renew --renew-time-period --renewer-principal`,
	"kafka-delete-records": `--offset-json-file`,
	"kafka-dump-log": `--cluster-metadata-decoder --deep-iteration --files --index-sanity-check
		--key-decoder-class --max-bytes --max-message-size --offsets-decoder --print-data-log
		--remote-log-metadata-decoder --share-group-state-decoder --skip-record-metadata --transaction-log-decoder
		--value-decoder-class --verify-index-only`,
	"kafka-features": `--dry-run --feature --metadata --node-id --release-version --unsafe describe disable
		downgrade feature-dependencies upgrade version-mapping`,
	"kafka-get-offsets": `--exclude-internal-topics --partitions --time --topic --topic-partitions`,
	"kafka-groups":      `--consumer --group-type --list --protocol --share --streams`,
	"kafka-leader-election": `--admin.config --all-topic-partitions --election-type --partition
		--path-to-json-file --topic`,
	"kafka-log-dirs": `--broker-list --describe --topic-list`,
	"kafka-metadata-quorum": `--controller-directory-id --controller-id --dry-run --human-readable --replication
		--status --unregister add-controller describe remove-controller`,
	"kafka-reassign-partitions": `--additional --broker-list --cancel --disable-rack-aware
		--disallow-replication-factor-change --execute --generate --list --preserve-throttles --reassignment-json-file
		--replica-alter-log-dirs-throttle --throttle --timeout --topics-to-move-json-file --verify`,
	"kafka-share-groups": `--all-groups --all-topics --delete --delete-offsets --describe --dry-run --execute
		--export --from-file --group --list --members --offsets --reset-offsets --state --timeout --to-current
		--to-datetime --to-earliest --to-latest --to-offset --topic --verbose`,
	"kafka-storage": `--add-scram --cluster-id --config --feature --ignore-formatted --initial-controllers
		--no-initial-controllers --release-version --standalone feature-dependencies format info random-uuid
		version-mapping`,
	"kafka-streams-application-reset": `--application-id --by-duration --config-file --dry-run --force --from-file
		--input-topics --intermediate-topics --internal-topics --shift-by --to-datetime --to-earliest --to-latest
		--to-offset`,
	"kafka-streams-groups": `--all-groups --all-input-topics --by-duration --delete --delete-all-internal-topics
		--delete-internal-topic --delete-offsets --describe --dry-run --execute --export --from-file --group
		--input-topic --list --members --offsets --reset-offsets --shift-by --state --timeout --to-current
		--to-datetime --to-earliest --to-latest --to-offset --topology --verbose`,
	"kafka-topics": `--alter --at-min-isr-partitions --config --create --delete --delete-config --describe
		--exclude-internal --if-exists --if-not-exists --list --partition-size-limit-per-response --partitions
		--replica-assignment --replication-factor --topic --topic-id --topics-with-overrides --unavailable-partitions
		--under-min-isr-partitions --under-replicated-partitions`,
	"kafka-transactions": `--broker-id --coordinator-epoch --duration-filter --max-transaction-timeout --partition
		--producer-epoch --producer-id --start-offset --topic --transactional-id --transactional-id-pattern
		--transactionalId abort describe describe-producers find-hanging forceTerminateTransaction list`,
}

var (
	codeSpan  = regexp.MustCompile("`([^`]+)`")
	tableRow  = regexp.MustCompile(`(?m)^\| (.+?) \| (.+) \|$`)
	codeBlock = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	// A step either runs a tool in a code block, or instructs the reader to run it.
	toolInBlock = regexp.MustCompile(`(?m)^[ $]*(\S*/)?kafka-[a-z-]+(\.sh)? .*`)
	toolInStep  = regexp.MustCompile("(?m)^ *\\d+\\. .*\\b([Rr]un|with|[Uu]se) `kafka-[a-z-]+(\\.sh)?[ `].*")
)

func readPage(t *testing.T, path string) string {
	t.Helper()
	text, err := fs.ReadFile(os.DirFS("../../../docs"), path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEveryOptionOfKafkasToolsIsMapped(t *testing.T) {
	sections := strings.Split(readPage(t, "reference/kafka-tools.md"), "\n## ")
	for tool, options := range kafkaToolOptions {
		mapped := ""
		for _, section := range sections {
			heading, _, _ := strings.Cut(section, "\n")
			for _, row := range tableRow.FindAllStringSubmatch(section, -1) {
				if heading == "Options of all tools" || strings.Contains(heading+",", tool+",") {
					mapped += row[1]
				}
			}
		}
		for _, option := range strings.Fields(options) {
			if !strings.Contains(mapped, "`"+option+"`") {
				t.Errorf("%s %s has no row", tool, option)
			}
		}
	}
}

// A flag in a code span of its own belongs to the preceding command of its row.
func TestEveryMappedCommandAndFlagExists(t *testing.T) {
	tree := Root(nil)
	tree.InitDefaultHelpCmd()
	for _, row := range tableRow.FindAllStringSubmatch(readPage(t, "reference/kafka-tools.md"), -1) {
		var cmd *cobra.Command
		for _, span := range codeSpan.FindAllStringSubmatch(row[2], -1) {
			words := strings.Fields(span[1])
			if words[0] == "odradek" {
				cmd, words, _ = tree.Find(words[1:])
				if cmd == tree || cmd.HasSubCommands() && len(words) > 0 && !strings.HasPrefix(words[0], "-") {
					t.Errorf("%s: no such command", span[1])
				}
			}
			for _, word := range words {
				if flag := flagWord.FindStringSubmatch(word); flag != nil && (cmd == nil || !hasFlag(cmd, flag[1])) {
					t.Errorf("%s: no such flag: %s", span[1], word)
				}
			}
		}
		if cmd == nil && row[2] != "Odradek" && !strings.HasPrefix(row[2], "None") {
			t.Errorf("%s has neither a command nor a reason", row[1])
		}
	}
}

var flagWord = regexp.MustCompile(`^--?([a-zA-Z][a-z-]*)$`)

func hasFlag(cmd *cobra.Command, name string) bool {
	if len(name) == 1 {
		return cmd.Flags().ShorthandLookup(name) != nil
	}
	return cmd.Flags().Lookup(name) != nil
}

func TestNoProcedureNeedsAJavaTool(t *testing.T) {
	for _, pattern := range []string{"get-started/*.md", "operations/*.md", "develop/*.md", "concepts/*.md"} {
		pathcheck.Paths(t, "the pages with procedures", "docs/"+pattern)
		pages, _ := fs.Glob(os.DirFS("../../../docs"), pattern)
		for _, page := range pages {
			text := readPage(t, page)
			steps := toolInStep.FindAllString(text, -1)
			for _, block := range codeBlock.FindAllString(text, -1) {
				steps = append(steps, toolInBlock.FindAllString(block, -1)...)
			}
			if len(steps) > 0 {
				t.Errorf("%s needs one of Kafka's tools: %q", page, steps)
			}
		}
	}
}

func TestFirstApplyExampleWorksOnADefaultNode(t *testing.T) {
	startBroker(t)
	t.Setenv("BILLING_PASSWORD", "secret")
	blocks := codeBlock.FindAllString(readPage(t, "operations/apply.md"), 2)
	content := func(block string) string {
		return strings.ReplaceAll(block[strings.Index(block, "\n"):strings.LastIndex(block, "\n")], "\n   ", "\n")
	}
	r := runCommand(t, content(blocks[0]), "apply", "-f", "-", "--timeout", "2m")
	got := strings.Join(strings.Fields(r.stdout+r.stderr), " ")
	want := strings.Join(strings.Fields(content(blocks[1])), " ")
	if r.code != 0 || !strings.HasPrefix(got, want) {
		t.Errorf("%+v, want %s", r, want)
	}
}
