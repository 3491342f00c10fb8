package admincmd

import (
	"context"
	"encoding/base64"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/admin/validate"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
)

type tokenJSON struct {
	ID        string   `json:"id"`
	Owner     string   `json:"owner"`
	Requester string   `json:"requester"`
	Renewers  []string `json:"renewers"`
	Issued    int64    `json:"issued"` // in Unix milliseconds, like the next two
	Expires   int64    `json:"expires"`
	MaxExpiry int64    `json:"maxExpiry"`
	HMAC      []byte   `json:"hmac,omitempty"`
}

// Tokens returns the subcommands of odradek token.
func Tokens() []subcommand.Command {
	return []subcommand.Command{createToken(), listTokens(), renewToken(), expireToken()}
}

func createToken() subcommand.Command {
	cmd := &cobra.Command{
		Use: "create", Short: "Create a delegation token",
		Long: "Create a delegation token, and print it with its HMAC in the last column. A client authenticates with " +
			"SCRAM, the ID as its user name, the HMAC as its password, and tokenauth=true in its JAAS configuration.",
		Example: "  odradek token create\n  odradek token create --renewer scheduler --max-lifetime 2d",
		Args:    cobra.NoArgs,

		Annotations: cmdclass.Sensitive.Annotations(),
	}
	var request clientlib.NewDelegationToken
	cmd.Flags().StringVar(&request.Owner, "owner", "", "user whose permissions the token has (default: you)")
	cmd.Flags().StringArrayVar(&request.Renewers, "renewer", nil,
		"user who may renew and expire the token, in addition to the owner (repeatable)")
	cmd.Flags().Var(quantity.DurationFlag(&request.MaxLifetime, 0), "max-lifetime",
		"how long renewals can keep the token valid (default and limit: delegation.token.max.lifetime.ms)")
	action := func(ctx context.Context, s *subcommand.Session, _ []string) error {
		if err := s.RejectEmpty("owner", "renewer"); err != nil {
			return err
		}
		if err := requirePositive(s, "max-lifetime", request.MaxLifetime); err != nil {
			return err
		}
		validate.WarnOfLiterals(s.Log, "user", append([]string{request.Owner}, request.Renewers...)...)
		token, err := s.Admin().CreateDelegationToken(ctx, request)
		if err != nil {
			return err
		}
		return showTokens(s, true, token)
	}
	return subcommand.Command{Command: cmd, Arguments: "no arguments", Action: action}
}

func listTokens() subcommand.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List delegation tokens",
		Long:    "List the delegation tokens that you own, have requested, may renew or have permission to describe.",
		Example: "  odradek token list\n  odradek token list --owner alice --show-hmac",
		Args:    cobra.NoArgs,

		Annotations: cmdclass.Sensitive.Annotations(),
	}
	owners := cmd.Flags().StringArray("owner", nil,
		"list only the tokens that this user owns, has requested or may renew (repeatable)")
	showHMAC := cmd.Flags().Bool("show-hmac", false, "also print the HMAC, which is the password of a token")
	action := func(ctx context.Context, s *subcommand.Session, _ []string) error {
		if err := s.RejectEmpty("owner"); err != nil {
			return err
		}
		tokens, err := s.Admin().DelegationTokens(ctx, *owners...)
		if err != nil {
			return err
		}
		if len(tokens) == 0 {
			s.Log("no delegation tokens that you can describe")
		}
		return showTokens(s, *showHMAC, tokens...)
	}
	return subcommand.Command{Command: cmd, Arguments: "no arguments", Action: action}
}

// A token ID can start with a hyphen.
const idHelp = " If the ID starts with a hyphen, write it last, after --."

func renewToken() subcommand.Command {
	cmd := &cobra.Command{
		Use: "renew ID", Short: "Renew a delegation token",
		Long: "Extend the validity of a token, up to its maximum lifetime. You must be its owner or a renewer." +
			idHelp,
		Example: "  odradek token renew 8pXnR0c1T5qJ2mYw4VbLzA --period 12h",

		Annotations: cmdclass.Sensitive.Annotations(),
	}
	return changeExpiry(cmd, (*clientlib.Admin).RenewDelegationToken, "period",
		"how long the token stays valid from now (default and limit: delegation.token.expiry.time.ms)")
}

func expireToken() subcommand.Command {
	cmd := &cobra.Command{
		Use: "expire ID", Short: "Revoke a delegation token",
		Long:    "End the validity of a token. You must be its owner or a renewer." + idHelp,
		Example: "  odradek token expire 8pXnR0c1T5qJ2mYw4VbLzA",

		Annotations: cmdclass.Destructive.Annotations(),
	}
	return changeExpiry(cmdclass.WithDryRun(cmd), (*clientlib.Admin).ExpireDelegationToken, "after",
		"how long the token stays valid from now (default: it is revoked immediately)")
}

// changeExpiry adds the flag and the action to a command that takes a token ID and a duration. The command looks up the
// HMAC, so that the secret never appears on a command line.
func changeExpiry(cmd *cobra.Command,
	change func(*clientlib.Admin, context.Context, []byte, time.Duration) (time.Time, error), flag, usage string,
) subcommand.Command {
	var period time.Duration
	cmd.Args = cobra.ExactArgs(1)
	cmd.Flags().Var(quantity.DurationFlag(&period, 0), flag, usage)
	action := func(ctx context.Context, s *subcommand.Session, args []string) error {
		if err := requirePositive(s, flag, period); err != nil {
			return err
		}
		tokens, err := s.Admin().DelegationTokens(ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(tokens, func(t clientlib.DelegationToken) bool { return t.ID == args[0] })
		if i < 0 { // the error omits the argument, which may be an HMAC
			return subcommand.NotFoundf("no token that you can describe has this ID: odradek token list shows the IDs")
		}
		if cmdclass.IsDryRun(cmd) {
			s.Log("dry run: would let token %s expire in %v", tokens[i].ID, period)
			return showTokens(s, false, tokens[i])
		}
		if tokens[i].Expires, err = change(s.Admin(), ctx, tokens[i].HMAC, period); err != nil {
			return err
		}
		return showTokens(s, false, tokens[i])
	}
	return subcommand.Command{Command: cmd, Arguments: "a token ID", Action: action}
}

func requirePositive(s *subcommand.Session, flag string, d time.Duration) error {
	if s.Command.Flags().Changed(flag) && d < time.Millisecond {
		return subcommand.Usagef("invalid --%s %v: expected a positive duration, such as 12h; omit the flag for the "+
			"default", flag, d)
	}
	return nil
}

func showTokens(s *subcommand.Session, withHMAC bool, tokens ...clientlib.DelegationToken) error {
	headings := []string{"ID", "OWNER", "RENEWERS", "EXPIRES", "MAX-EXPIRY"}
	if withHMAC {
		headings = append(headings, "HMAC")
	}
	list, lines := []tokenJSON{}, [][]string{}
	for _, t := range tokens {
		if !withHMAC {
			t.HMAC = nil
		}
		j := tokenJSON{t.ID, t.Owner, t.Requester, append([]string{}, t.Renewers...), t.Issued.UnixMilli(),
			t.Expires.UnixMilli(), t.MaxExpiry.UnixMilli(), t.HMAC}
		line := []string{t.ID, t.Owner, strings.Join(t.Renewers, ","), subcommand.Timestamp(j.Expires),
			subcommand.Timestamp(j.MaxExpiry), base64.StdEncoding.EncodeToString(t.HMAC)}
		list, lines = append(list, j), append(lines, line[:len(headings)])
	}
	if withHMAC {
		return s.ShowInFull(list, headings, lines)
	}
	return s.Show(list, headings, lines, nil)
}
