package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/security/quota"
	"odradek/internal/admin/validate"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/units"
)

func quotaCommand() *cobra.Command {
	return also(group("quota", "Manage quotas for users, client IDs and IP addresses", quotaSet(), quotaList(),
		quotaDelete()), "quotas")
}

// quotaFlags lists the flag of each kind of quota.
var quotaFlags = [quota.Kinds]struct{ name, help string }{
	{"produce", "produce quota, in bytes per second per broker"},
	{"consume", "fetch quota, in bytes per second per broker"},
	{"request", "request quota, as a percentage of one CPU per broker"},
	{"mutations", "controller mutation quota, in partitions created or deleted per second"},
	{"connections", "connection quota of an IP address, in new connections per second per broker"},
}

var entityKinds = []string{quota.User, quota.ClientID, quota.IP}

// entityFlags adds the flags that select a quota entity.
func entityFlags(cmd *cobra.Command) {
	for i, what := range []string{"user", "client ID", "IP address"} {
		cmd.Flags().String(entityKinds[i], "", "select the quotas of this "+what)
		cmd.Flags().Bool("default-"+entityKinds[i], false, "select the default quotas, which apply to each "+what+
			" without its own quota")
	}
}

// entityOf returns the entity that the entityFlags select.
func entityOf(cmd *cobra.Command, needed bool) (clientlib.QuotaEntity, error) {
	if err := rejectEmptyFlags(cmd, entityKinds...); err != nil {
		return nil, err
	}
	e := clientlib.QuotaEntity{}
	for _, kind := range entityKinds {
		name, _ := cmd.Flags().GetString(kind)
		byDefault, _ := cmd.Flags().GetBool("default-" + kind)
		switch name = strings.TrimSpace(name); {
		case name != "" && byDefault:
			return nil, usagef("--%s and --default-%[1]s cannot be combined", kind)
		case byDefault || name == "<default>": // as printed by quota list
			e[kind] = ""
		case kind == quota.User && name != "":
			e[kind] = strings.TrimPrefix(name, "User:") // accept the form that ACLs use
		case name != "":
			e[kind] = name
		}
	}
	if _, address := e[quota.IP]; address && len(e) > 1 {
		return nil, usagef("an IP address quota cannot be combined with a user or a client ID")
	}
	if needed && len(e) == 0 {
		return nil, usagef("missing quota entity: specify --user, --client-id, --ip, --default-user, " +
			"--default-client-id or --default-ip")
	}
	return e, nil
}

func quotaSet() *cobra.Command {
	cmd := onCluster(&cobra.Command{
		Use: "set", Short: "Set quotas for a user, client ID or IP address",
		Long: "Set the given quotas and leave the others unchanged. Each broker enforces quotas independently. It " +
			"throttles a client that exceeds a quota and does not reject the requests.\n\n" +
			"For each quota, the most specific entity applies: user and client ID together, then user, then client " +
			"ID. A named entity takes precedence over the default.",
		Example: `  odradek quota set --user alice --produce 10MB --consume 20MB
  odradek quota set --default-user --request 50
  odradek quota set --ip 192.0.2.7 --connections 20`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Sensitive.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		of, err := entityOf(s.cmd, true)
		if err != nil {
			return err
		}
		for _, kind := range entityKinds {
			if err := validate.QuotaName(kind, of[kind]); err != nil {
				return usagef("--%s: %w; for the default quota, use --default-%[1]s", kind, err)
			}
			if of[kind] == "default" {
				s.say("odradek: warning: default is read as a name: for the default quota, use --default-%s", kind)
			}
			validate.WarnOfLiterals(s.say, kind, of[kind])
		}
		set, err := parseQuotaFlags(s.cmd, of)
		if err != nil {
			return err
		}
		return s.admin().AlterQuotas(ctx, of, set)
	})
	entityFlags(cmd)
	for _, f := range quotaFlags {
		cmd.Flags().String(f.name, "", f.help)
	}
	return cmd
}

// parseQuotaFlags parses the values given to quota set.
func parseQuotaFlags(cmd *cobra.Command, of clientlib.QuotaEntity) (map[string]float64, error) {
	set := map[string]float64{}
	_, address := of[quota.IP]
	for kind := range quota.Kinds {
		f := cmd.Flags().Lookup(quotaFlags[kind].name)
		if !f.Changed {
			continue
		}
		if address != (kind == quota.Connection) {
			return nil, usagef("--%s does not apply to this entity: --connections requires an IP address (--ip), and "+
				"an IP address supports only --connections", f.Name)
		}
		value, err := validate.Quota(kind, f.Value.String())
		if err != nil {
			return nil, usagef("invalid --%s %q: %w; to remove a quota, use odradek quota delete", f.Name, f.Value, err)
		}
		set[quota.Keys[kind]] = value
	}
	if len(set) == 0 {
		return nil, usagef("no quota specified: use --produce, --consume, --request, --mutations or --connections")
	}
	return set, nil
}

// quotasOf returns the quotas of exactly this entity.
func (s *session) quotasOf(ctx context.Context, of clientlib.QuotaEntity) (map[string]float64, error) {
	list, err := s.admin().Quotas(ctx, of)
	for _, q := range list {
		if maps.Equal(q.Entity, of) {
			return q.Values, nil
		}
	}
	return nil, err
}

func quotaDelete() *cobra.Command {
	cmd := onCluster(&cobra.Command{
		Use: "delete", Short: "Delete some or all quotas of a user, client ID or IP address",
		Example: `  odradek quota delete --user alice
  odradek quota delete --user alice --produce`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		of, err := entityOf(s.cmd, true)
		if err != nil {
			return err
		}
		has, err := s.quotasOf(ctx, of)
		if err != nil {
			return err
		}
		var named, remove []string
		for kind, key := range quota.Keys {
			if is, _ := s.cmd.Flags().GetBool(quotaFlags[kind].name); is {
				named = append(named, key)
			}
		}
		for _, key := range slices.Sorted(maps.Keys(has)) {
			if named == nil || slices.Contains(named, key) {
				remove = append(remove, key)
			}
		}
		if remove == nil {
			return coded{fmt.Errorf("%s has no such quota: see odradek quota list", of), exitNotFound}
		}
		if s.isDryRun() {
			s.would("delete %s of %s", strings.Join(remove, ", "), of)
			return nil
		}
		return s.admin().AlterQuotas(ctx, of, nil, remove...)
	})
	entityFlags(cmd)
	for _, f := range quotaFlags {
		cmd.Flags().Bool(f.name, false, "delete only the "+f.help)
	}
	return cmdclass.WithDryRun(cmd)
}

type quotaJSON struct {
	Entity map[string]*string `json:"entity"` // null means the default
	Values map[string]float64 `json:"values"`
}

func quotaList() *cobra.Command {
	cmd := onCluster(&cobra.Command{
		Use: "list", Short: "List quotas, optionally filtered by user, client ID or IP address",
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		of, err := entityOf(s.cmd, false)
		if err != nil {
			return err
		}
		quotas, err := s.admin().Quotas(ctx, of)
		list := []quotaJSON{}
		var lines [][]string
		for _, q := range quotas {
			out := quotaJSON{map[string]*string{}, q.Values}
			for kind, name := range q.Entity { // any order: JSON sorts the keys
				if out.Entity[kind] = nil; name != "" {
					out.Entity[kind] = &name
				}
			}
			for _, key := range slices.Sorted(maps.Keys(q.Values)) {
				value := strconv.FormatFloat(q.Values[key], 'f', -1, 64)
				if strings.HasSuffix(key, "_byte_rate") && terminal(s.cmd.OutOrStdout()) {
					value += " (" + units.Size(int64(q.Values[key])) + "/s)"
				}
				lines = append(lines, []string{q.Entity.String(), key, value})
			}
			list = append(list, out)
		}
		return s.show(list, []string{"ENTITY", "QUOTA", "VALUE"}, lines, err)
	})
	entityFlags(cmd)
	return cmd
}
