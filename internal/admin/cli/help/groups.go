package help

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Group lists subcommands under a title, in the given order. It returns the ID of the Cobra group.
func Group(parent *cobra.Command, title string, names ...string) (id string) {
	id = strings.Join(names, " ") // Cobra has no other place for the order
	parent.AddGroup(&cobra.Group{ID: id, Title: title})
	for _, sub := range parent.Commands() {
		if slices.Contains(names, sub.Name()) {
			sub.GroupID = id
		}
	}
	return id
}

// commandLines lists the subcommands. A title has no colon, so that scripts still find all commands in one section.
func commandLines(cmd *cobra.Command) []string {
	lines := groupLines(cmd, "")
	for _, group := range cmd.Groups() {
		lines = slices.Concat(lines, []string{"", group.Title}, groupLines(cmd, group.ID))
	}
	return lines
}

func groupLines(cmd *cobra.Command, id string) (lines []string) {
	order := strings.Fields(id)
	for _, sub := range slices.SortedStableFunc(slices.Values(cmd.Commands()), func(a, b *cobra.Command) int {
		return slices.Index(order, a.Name()) - slices.Index(order, b.Name())
	}) {
		if sub.GroupID == id && (sub.IsAvailableCommand() || sub.Name() == "help") {
			name := fmt.Sprintf("  %-*s ", sub.NamePadding(), sub.Name())
			lines = append(lines, wrap(name, sub.Short, strings.Repeat(" ", len(name))))
		}
	}
	return lines
}
