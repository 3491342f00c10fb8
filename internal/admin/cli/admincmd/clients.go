package admincmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/admin/clientlist"
	"odradek/internal/base/clientstats"
	"odradek/internal/base/input/cmdclass"
)

// ListClients returns odradek client list.
func ListClients() subcommand.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the connected clients and their byte rates",
		Long: "List the clients of all brokers, with the busiest first. A row sums the connections that have the " +
			"same principal, client ID, host and library. The rates are the bytes per second that the brokers " +
			"received (IN) and sent (OUT) in the last 30 seconds. A client that has disconnected stays in the list " +
			"for a minute, with 0 connections. The command requires DESCRIBE permission on the cluster.\n\n" +
			"If a broker does not report its clients, the command lists those of the other brokers, names that " +
			"broker, and exits with an error.",
		Example: "  odradek client list\n  odradek client list -o json",
		Args:    cobra.NoArgs,

		Annotations: cmdclass.Routine.Annotations(),
	}
	return subcommand.Command{Command: cmd, Arguments: "no arguments", Action: listClients}
}

func listClients(ctx context.Context, s *subcommand.Session, _ []string) error {
	brokers, err := clientlist.Brokers(ctx, s.Client)
	if err != nil {
		return err
	}
	list, err := clientlist.Fetch(ctx, s.Client, brokers, 0)
	if err != nil {
		return err
	}
	var lines [][]string
	for _, row := range list.Rows {
		ids := strings.ReplaceAll(strings.Trim(fmt.Sprint(row.Brokers), "[]"), " ", ",")
		lines = append(lines, []string{printable(row.Principal), printable(row.ID), printable(row.Host),
			printable(row.Library()), fmt.Sprint(row.Connections), ids, fmt.Sprint(row.BytesIn),
			fmt.Sprint(row.BytesOut)})
	}
	for _, missing := range list.Missing {
		err = errors.Join(err, missing)
	}
	if list.Truncated {
		defer s.Log("odradek: the list is truncated to the %d busiest clients", clientstats.MaxRows)
	}
	headings := []string{"PRINCIPAL", "CLIENT-ID", "HOST", "LIBRARY", "CONNS", "BROKERS", "IN-B/S", "OUT-B/S"}
	return s.Show(list, headings, lines, err)
}

// printable returns a name that a client has chosen as one cell that a terminal does not interpret.
func printable(name string) string {
	switch {
	case name == "":
		return "-"
	case strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }):
		return strconv.Quote(name)
	}
	return name
}
