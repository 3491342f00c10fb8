package console

import (
	"math"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/core/security/quota"
	"odradek/internal/admin/validate"
)

// quotaKind is one of the quotas that an entity can have.
type quotaKind struct {
	kind           quota.Kind
	Field          string // also the flag of odradek quota
	Label, Example string
	unit           string
}

var quotaKinds = []quotaKind{
	{quota.Produce, "produce", "Produce rate", "10MB", "/s"},
	{quota.Fetch, "consume", "Fetch rate", "20MB", "/s"},
	{quota.Request, "request", "Request time", "50%", "%"},
	{quota.Mutation, "mutations", "Partition mutations", "10", "/s"},
	{quota.Connection, "connections", "Connection rate", "20", "/s"},
}

func (k quotaKind) key() string   { return quota.Keys[k.kind] }
func (k quotaKind) inBytes() bool { return k.kind == quota.Produce || k.kind == quota.Fetch }

// format formats a value for display. It rounds sizes.
func (k quotaKind) format(value float64) string {
	if k.inBytes() && value < math.MaxInt64 {
		return size(int64(value)) + k.unit
	}
	return strconv.FormatFloat(value, 'f', -1, 64) + k.unit
}

func (k quotaKind) parse(text string) (float64, error) {
	value, err := validate.Quota(k.kind, text)
	if err != nil {
		return 0, badRequest("invalid %s %q: %v; to lift a limit, remove the quota", strings.ToLower(k.Label), text,
			err)
	}
	return value, nil
}

// defaultName represents the default entity in lists and in the CLI. A user or client ID can also have this literal
// name.
const defaultName = "<default>"

// entityKind is a part of a quota entity. Its form fields are Field for a name, and "default-" + Field.
type entityKind struct{ Field, Label string }

var entityKinds = []entityKind{{quota.User, "User"}, {quota.ClientID, "Client ID"}, {quota.IP, "IP address"}}

var entityFields = []string{quota.User, quota.ClientID, quota.IP,
	"default-" + quota.User, "default-" + quota.ClientID, "default-" + quota.IP}

// entityForm is the inverse of parseEntity.
func entityForm(e clientlib.QuotaEntity) url.Values {
	form := url.Values{}
	for kind, name := range e { // any order: url.Values has none
		if name == "" {
			form.Set("default-"+kind, "1")
		} else {
			form.Set(kind, name)
		}
	}
	return form
}

// parseEntity parses the entity of a form. It does not trim or normalize names, so that it can identify any stored
// entity.
func parseEntity(form url.Values) (clientlib.QuotaEntity, error) {
	e := clientlib.QuotaEntity{}
	for _, kind := range entityKinds {
		name, byDefault := form.Get(kind.Field), form.Get("default-"+kind.Field) != ""
		if name != "" && byDefault {
			return nil, badRequest("the field %s has both a name and the default: clear one of them", kind.Label)
		} else if name != "" || byDefault {
			e[kind.Field] = name
		}
	}
	if _, address := e[quota.IP]; address && len(e) > 1 {
		return nil, badRequest("an IP address quota cannot be combined with a user or a client ID")
	} else if len(e) == 0 {
		return nil, badRequest(
			"no quota entity specified: enter a user, a client ID or an IP address, or select a default")
	}
	return e, nil
}

// checkNewEntity rejects names that would match no client.
func checkNewEntity(e clientlib.QuotaEntity) error {
	for _, kind := range entityKinds {
		name := e[kind.Field]
		_, notAddress := netip.ParseAddr(name)
		switch err := validate.QuotaName(kind.Field, name); {
		case name == "":
		case err != nil:
			return badRequest("%v; for the default quota, clear the field %s and select its default", err, kind.Label)
		case kind.Field == quota.User && strings.HasPrefix(name, "User:"):
			return badRequest("invalid user name %s: omit the User: prefix", name)
		case kind.Field == quota.IP && notAddress != nil:
			return badRequest("invalid IP address %q: expected one address, such as 192.0.2.7", name)
		default:
			if err := checkName("name", name); err != nil {
				return err
			}
		}
	}
	return nil
}

// parseQuotas returns the values of the fields that are not empty, by Kafka's keys.
func parseQuotas(form url.Values, of clientlib.QuotaEntity) (set map[string]float64, err error) {
	set = map[string]float64{}
	_, address := of[quota.IP]
	for _, k := range quotaKinds {
		text := field(form, k.Field)
		if text == "" {
			continue
		}
		if address != (k.kind == quota.Connection) {
			return nil, badRequest(
				"the %s does not apply to %s: the connection rate is the only quota of an IP address, "+
					"and applies to nothing else", strings.ToLower(k.Label), of)
		}
		if set[k.key()], err = k.parse(text); err != nil {
			return nil, err
		}
	}
	if len(set) == 0 {
		return nil, badRequest("no quota specified: enter at least one value")
	}
	return set, nil
}

func entityCommand(name string, form url.Values) command {
	c := odradek(name)
	for _, kind := range entityKinds {
		if c = c.withValue("--"+kind.Field, form.Get(kind.Field)); form.Get("default-"+kind.Field) != "" {
			c = c.with("--default-" + kind.Field)
		}
	}
	return c
}

// ambiguousEntity reports whether the CLI would interpret the form's entity as a different entity.
func ambiguousEntity(form url.Values) bool {
	return strings.HasPrefix(form.Get(quota.User), "User:") || slices.ContainsFunc(entityKinds,
		func(kind entityKind) bool {
			return hasSurroundingSpace(form.Get(kind.Field)) || form.Get(kind.Field) == defaultName
		})
}

// entityText is like QuotaEntity.String, but quotes a name that could be mistaken for another name or for the default.
func entityText(e clientlib.QuotaEntity) string {
	shown := clientlib.QuotaEntity{}
	for kind, name := range e { // any order: String sorts
		if shown[kind] = quoteIfAmbiguous(name); name == defaultName {
			shown[kind] = strconv.Quote(name)
		}
	}
	return shown.String()
}

func setQuotasCommand(form url.Values) command {
	c := entityCommand("quota set", form)
	for _, k := range quotaKinds {
		c = c.withValue("--"+k.Field, field(form, k.Field))
	}
	return c.commentIfAmbiguous(ambiguousEntity(form))
}

func deleteQuotasCommand(form url.Values) command {
	c := entityCommand("quota delete", form)
	if slices.ContainsFunc(quotaKinds, func(k quotaKind) bool { return k.Field == form.Get("only") }) {
		c = c.with("--" + form.Get("only"))
	}
	return c.commentIfAmbiguous(ambiguousEntity(form))
}
