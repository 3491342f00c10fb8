package cli

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/clientlib/units"
	"odradek/core/quota"
)

func quotaCommand() *cobra.Command {
	return also(group("quota", "Bound what users, clients and addresses may take", quotaSet(), quotaList(),
		quotaDelete()), "quotas")
}

// quotaFlags are the flags of the quotas, by kind.
var quotaFlags = [quota.Kinds]struct{ name, help, want string }{
	{"produce", "bytes a second that it may send to each broker", "bytes a second, such as 10MB"},
	{"consume", "bytes a second that it may read from each broker", "bytes a second, such as 10MB"},
	{"request", "percent of one processor that its requests may take on each broker", "a percentage, such as 50"},
	{"mutations", "partitions a second that it may create or delete", "a number above 0"},
	{"connections", "new connections a second of an address to each broker", "a whole number above 0"},
}

var entityKinds = []string{quota.User, quota.ClientID, quota.IP}

// entityFlags adds the flags that say whom quotas are for.
func entityFlags(cmd *cobra.Command) {
	for i, what := range []string{"user", "client id", "address"} {
		cmd.Flags().String(entityKinds[i], "", "this "+what)
		cmd.Flags().Bool("default-"+entityKinds[i], false, "each "+what+" that has no quota of its own")
	}
}

// entityOf reads those flags.
func entityOf(cmd *cobra.Command, needed bool) (clientlib.QuotaEntity, error) {
	if err := filled(cmd, entityKinds...); err != nil {
		return nil, err
	}
	e := clientlib.QuotaEntity{}
	for _, kind := range entityKinds {
		name, _ := cmd.Flags().GetString(kind)
		byDefault, _ := cmd.Flags().GetBool("default-" + kind)
		switch name = strings.TrimSpace(name); {
		case name != "" && byDefault:
			return nil, usagef("--%s and --default-%[1]s: give one of them", kind)
		case byDefault || name == "<default>": // as it is listed
			e[kind] = ""
		case kind == quota.User && name != "":
			e[kind] = strings.TrimPrefix(name, "User:") // as ACLs have it
		case name != "":
			e[kind] = name
		}
	}
	if _, address := e[quota.IP]; address && len(e) > 1 {
		return nil, usagef("a quota is for an address, or for a user and a client id, not for both")
	}
	if needed && len(e) == 0 {
		return nil, usagef("say for whom: --user, --client-id or --ip, or --default-user and its like")
	}
	return e, nil
}

func quotaSet() *cobra.Command {
	cmd := onCluster(&cobra.Command{
		Use: "set", Short: "Set quotas; those that are not named stay",
		Long: `Each broker counts by itself. A client above its quota is slowed down, not refused.
For each quota the most exact entity holds: user and client id before user, user before client id, a name
before the default.`,
		Example: `  odradek quota set --user alice --produce 10MB --consume 20MB
  odradek quota set --default-user --request 50
  odradek quota set --ip 192.0.2.7 --connections 20`,
		Args: args(cobra.NoArgs, "no arguments"),
	}, func(ctx context.Context, s *session, _ []string) error {
		of, err := entityOf(s.cmd, true)
		if err != nil {
			return err
		}
		set, err := typedQuotas(s.cmd, of)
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

// typedQuotas reads the values of quota set.
func typedQuotas(cmd *cobra.Command, of clientlib.QuotaEntity) (map[string]float64, error) {
	set := map[string]float64{}
	_, address := of[quota.IP]
	for kind := range quota.Kinds {
		f := cmd.Flags().Lookup(quotaFlags[kind].name)
		if !f.Changed {
			continue
		}
		if address != (kind == quota.Connection) {
			return nil, usagef("--%s does not fit: an address (--ip) has --connections, and nobody else has", f.Name)
		}
		value, err := strconv.ParseFloat(strings.Trim(strings.TrimSuffix(f.Value.String(), "/s"), ` "'%`), 64)
		ok := err == nil && value < math.MaxInt32 && (kind != quota.Connection || value == math.Trunc(value))
		if kind == quota.Produce || kind == quota.Fetch {
			var rate int64
			rate, ok = units.Rate(f.Value.String())
			value = float64(rate)
		}
		if !ok || value <= 0 {
			return nil, usagef("--%s %q: want %s; odradek quota delete takes a quota away", f.Name, f.Value,
				quotaFlags[kind].want)
		}
		set[quota.Keys[kind]] = value
	}
	if len(set) == 0 {
		return nil, usagef("say what: --produce, --consume, --request, --mutations or --connections")
	}
	return set, nil
}

// quotasOf returns what is set for exactly this entity.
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
		Use: "delete", Short: "Take quotas away: those that are named, or all of an entity",
		Example: `  odradek quota delete --user alice
  odradek quota delete --user alice --produce`,
		Args: args(cobra.NoArgs, "no arguments"),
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
		return s.admin().AlterQuotas(ctx, of, nil, remove...)
	})
	entityFlags(cmd)
	for _, f := range quotaFlags {
		cmd.Flags().Bool(f.name, false, "only that of "+f.help)
	}
	return cmd
}

type quotaJSON struct {
	Entity map[string]*string `json:"entity"` // null: the default
	Values map[string]float64 `json:"values"`
}

func quotaList() *cobra.Command {
	cmd := onCluster(&cobra.Command{
		Use: "list", Short: "List quotas: all, or those that name a user, a client id or an address",
		Args: args(cobra.NoArgs, "no arguments"),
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
			for kind, name := range q.Entity { // any order: JSON sorts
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
		return s.show(list, []string{"FOR", "QUOTA", "VALUE"}, lines, err)
	})
	entityFlags(cmd)
	return cmd
}
