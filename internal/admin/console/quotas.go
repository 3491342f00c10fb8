package console

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/security/quota"
)

// quotaTable is a list of entities with their quotas.
type quotaTable []quotaRow

type quotaRow struct {
	Entity string
	Link   string
	Values []quotaValue // one for each of quotaKinds
}

type quotaValue struct {
	quotaKind
	Text string // empty if the quota is not set
}

func quotaRows(quotas []clientlib.Quota) (rows quotaTable) {
	for _, q := range quotas {
		row := quotaRow{Entity: entityText(q.Entity), Link: "/quota?" + entityForm(q.Entity).Encode()}
		for _, k := range quotaKinds {
			v := quotaValue{quotaKind: k}
			if value, set := q.Values[k.key()]; set {
				v.Text = k.format(value)
			}
			row.Values = append(row.Values, v)
		}
		rows = append(rows, row)
	}
	return rows
}

type quotasPage struct {
	editing
	paging
	Search string
	Rows   quotaTable
}

func (p *quotasPage) command() command { return odradek("quota list") }

func (c *Console) quotas(w http.ResponseWriter, r *http.Request, s *session) error {
	all, err := s.admin().Quotas(r.Context(), nil)
	if err != nil {
		return err
	}
	page := &quotasPage{Search: field(r.URL.Query(), "q"),
		editing: c.mayEdit(r.Context(), s, kmsg.ACLOperationAlterConfigs)}
	all, page.paging = paginate(r, slices.DeleteFunc(all,
		func(q clientlib.Quota) bool { return !containsFold(entityText(q.Entity), page.Search) }))
	page.Rows = quotaRows(all)
	return c.show(w, r, s, "quotas", "Quotas", page)
}

// quotaPage shows and changes the quotas of one entity, or creates those of a new one.
type quotaPage struct {
	editing
	Current *quotaRow  // nil if the entity has no quotas
	Entity  url.Values // the form fields that identify the entity; set only with Current
	Form    url.Values
	Wrong   string
}

func (p *quotaPage) command() command {
	return entityCommand("quota list", p.Form).commentIfAmbiguous(ambiguousEntity(p.Form))
}

// EntityKinds returns the fields for a new entity.
func (p *quotaPage) EntityKinds() []entityKind { return entityKinds }

// Kinds returns the quotas that the entity can have.
func (p *quotaPage) Kinds() []quotaKind {
	address := p.Entity.Has(quota.IP) || p.Entity.Has("default-"+quota.IP)
	return slices.DeleteFunc(slices.Clone(quotaKinds),
		func(k quotaKind) bool { return p.Current != nil && address != (k.kind == quota.Connection) })
}

// quotasOf returns the quotas of exactly this entity, or nil.
func (s *session) quotasOf(ctx context.Context, of clientlib.QuotaEntity) (map[string]float64, error) {
	list, err := s.admin().Quotas(ctx, of)
	for _, q := range list {
		if maps.Equal(q.Entity, of) {
			return q.Values, nil
		}
	}
	return nil, err
}

func (c *Console) quota(w http.ResponseWriter, r *http.Request, s *session) error {
	return c.showQuota(w, r, s, &quotaPage{Form: r.URL.Query()})
}

func (c *Console) showQuota(w http.ResponseWriter, r *http.Request, s *session, page *quotaPage) error {
	if of, err := parseEntity(page.Form); err == nil {
		values, err := s.quotasOf(r.Context(), of)
		if err != nil && page.Wrong == "" {
			return err
		} else if values != nil {
			page.Current, page.Entity = &quotaRows([]clientlib.Quota{{Entity: of, Values: values}})[0], entityForm(of)
		}
	}
	page.editing = c.mayEdit(r.Context(), s, kmsg.ACLOperationAlterConfigs)
	status := http.StatusOK
	if page.Wrong != "" {
		status = http.StatusBadRequest
	}
	c.render(w, r, s, status, "quota", "Quotas", page)
	return nil
}

// setQuotas sets the quotas that the form has values for, and keeps the others.
func (c *Console) setQuotas(w http.ResponseWriter, r *http.Request, s *session) error {
	var set map[string]float64
	of, err := parseEntity(r.Form)
	if err == nil {
		set, err = parseQuotas(r.Form, of)
	}
	if invalid := checkNewEntity(of); err == nil && invalid != nil {
		// Allow an invalid name if another tool has already created the entity.
		if existing, _ := s.quotasOf(r.Context(), of); existing == nil {
			err = invalid
		}
	}
	if err != nil {
		return c.showQuota(w, r, s, &quotaPage{Form: r.Form, Wrong: err.Error()})
	}
	if set[quota.Keys[quota.Request]] > 0 && s.matches(of) {
		ask := &confirmPage{Title: "Set quotas for " + entityText(of), Button: "Set quotas", Cancel: "/quotas",
			Effect: "Brokers delay the responses to clients that exceed a quota.",
			Warnings: []string{"This request quota can apply to your own session. If it is too low, the console " +
				"becomes too slow to remove it again."}}
		fields := slices.Clone(entityFields)
		for _, k := range quotaKinds {
			fields = append(fields, k.Field)
		}
		if !c.confirmed(w, r, s, ask, fields...) {
			return nil
		}
	}
	return s.alterQuotas(w, r, of, set, nil)
}

// matches reports whether the quotas of an entity can apply to the session.
func (s *session) matches(e clientlib.QuotaEntity) bool {
	return slices.Contains([]string{"", s.principal().Name}, e[quota.User]) &&
		slices.Contains([]string{"", s.config.ClientID}, e[quota.ClientID])
}

// deleteQuotas removes all quotas of an entity, or the one in the field "only".
func (c *Console) deleteQuotas(w http.ResponseWriter, r *http.Request, s *session) error {
	of, err := parseEntity(r.Form)
	if err != nil {
		return err
	}
	values, err := s.quotasOf(r.Context(), of)
	if err != nil {
		return err
	}
	ask := &confirmPage{Title: "Remove quotas of " + entityText(of), Button: "Remove", Cancel: "/quotas",
		Effect: "The next less specific quota then applies to these clients. Without one, they have no limit."}
	var remove []string
	for _, k := range quotaKinds {
		if value, set := values[k.key()]; set && slices.Contains([]string{"", k.Field}, r.FormValue("only")) {
			remove, ask.Items = append(remove, k.key()), append(ask.Items, k.Label+": "+k.format(value))
		}
	}
	if remove == nil {
		return &httpError{http.StatusNotFound, "nothing was removed, because " + entityText(of) + " has no such quota"}
	}
	if !c.confirmed(w, r, s, ask, append([]string{"only"}, entityFields...)...) {
		return nil
	}
	return s.alterQuotas(w, r, of, nil, remove)
}

func (s *session) alterQuotas(
	w http.ResponseWriter, r *http.Request, of clientlib.QuotaEntity, set map[string]float64, remove []string,
) error {
	if err := s.admin().AlterQuotas(r.Context(), of, set, remove...); err != nil {
		return err
	}
	awaitVisible(r, func(ctx context.Context) (bool, error) {
		values, err := s.quotasOf(ctx, of)
		return !slices.ContainsFunc(slices.AppendSeq(slices.Clone(remove), maps.Keys(set)),
			func(key string) bool { return values[key] != set[key] }), err
	})
	return redirectAfterChange(w, r, "/quotas", "quotas-changed", "q", entityText(of))
}
