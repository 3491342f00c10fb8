package admincmd

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/clientlib/balance"
	"odradek/clientlib/moves"
	"odradek/core/config"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/services/healing"
)

// healingPreview is the JSON form of a preview. It is also a plan file for odradek cluster balance.
type healingPreview struct {
	Goal   healing.Goal `json:"goal"`
	Reason string       `json:"reason"`
	*moves.File
}

// previewHealing prints the moves that self-healing would start next. It plans in the client, so that it also works
// while self-healing is off.
func previewHealing(ctx context.Context, s *subcommand.Session) error {
	mover := &moves.Mover{Admin: s.Admin()}
	survey, err := mover.Survey(ctx)
	if err != nil {
		return err
	}
	situation, err := healingSituation(ctx, s.Client, survey)
	if err != nil {
		return err
	}
	if err := mover.CheckVisibility(ctx, survey); err != nil {
		return err
	}
	d := healing.Preview(situation)
	if situation.Config.HealingGoals == "" {
		s.Log("self-healing is off, so the preview applies all goals")
	}
	s.Log("%s", d.Status.Reason)
	if d.Goal == healing.DeadBrokers { // only a running broker reports its maintenance
		s.Log("self-healing does not replace the broker if it is in maintenance")
	}
	var lines [][]string
	for _, m := range d.Moves {
		lines = append(lines, []string{m.Topic, fmt.Sprint(m.Partition), joinBrokerIDs(m.From), joinBrokerIDs(m.To),
			fmt.Sprint(m.Bytes)})
	}
	change := &moves.Change{Plan: balance.Plan{Moves: d.Moves}}
	return s.ShowInFull(healingPreview{d.Goal, d.Status.Reason, change.File(survey)},
		[]string{"TOPIC", "PARTITION", "FROM", "TO", "BYTES"}, lines)
}

// healingSituation reads the states of the online brokers, and the settings of the one that would be the healer.
func healingSituation(ctx context.Context, client *clientlib.Client, survey *moves.Survey) (healing.Situation, error) {
	situation := healing.Situation{Survey: survey.Cluster()}
	healer := int32(-1)
	for i := range survey.Brokers {
		b := &survey.Brokers[i]
		if b.Fenced {
			continue
		}
		if b.Silent != nil {
			return situation, fmt.Errorf("cannot preview self-healing, because broker %d does not respond: %w", b.ID,
				b.Silent)
		}
		report, err := healingReportOf(ctx, client, b.ID)
		if err != nil {
			return situation, err
		}
		if report.demoted || report.maintenance {
			situation.Demoted = append(situation.Demoted, b.ID)
		}
		if !report.demoted && (healer < 0 || b.ID < healer) {
			healer = b.ID
		}
	}
	if healer < 0 {
		return situation, errNoBroker
	}
	entries, err := client.Admin().Configs(ctx, clientlib.BrokerResource(healer), config.HealingGoalsKey,
		config.HealingExcludedBrokersKey, config.HealingExcludedTopicsKey, config.HealingOverridesKey,
		config.DeletionPausedKey)
	if err != nil {
		return situation, err
	}
	var settings []config.Entry
	for _, e := range entries {
		if e.Value == nil {
			continue
		}
		settings = append(settings, config.Entry{Key: e.Name, Value: *e.Value})
		if e.Name == config.HealingOverridesKey {
			situation.Overrides = *e.Value
		}
	}
	situation.Config, err = config.ParseNode(settings)
	return situation, err
}

func joinBrokerIDs(ids []int32) string {
	var items []string
	for _, id := range ids {
		items = append(items, strconv.Itoa(int(id)))
	}
	return strings.Join(items, ",")
}
