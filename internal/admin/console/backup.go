package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// rangesMax is the maximum number of lost offset ranges that the backup page lists for a topic.
const rangesMax = 5

type backupPage struct {
	clientlib.BackupStatus
	NoStore  bool
	URL      string // tier.url
	StoreID  string
	Excluded string  // backup.exclude.topics, if the user may read it
	Silent   []int32 // brokers that did not report
	Offline  int     // partitions without a leader, which no broker reports
	Troubles []health.Trouble
	Total    backupRow
	Commands string // CLI commands that read the object store
	List     *pointList
	NoList   string // why List is nil
	Doubt    string // why the object store does not confirm what the brokers report
	SizedAt  int64  // the restore point that the Data of the rows describes, or 0

	Search string
	Rows   []backupRow
	paging
}

// backupRow summarizes the data of one topic in the object store.
type backupRow struct {
	Topic           string
	Tiered          bool
	Partitions      int
	Stored, Pending int64
	Data            int64    // -1 if unknown
	Damaged         int64    // the number of damaged offsets
	Ranges          []string // the first rangesMax damaged ranges
	MoreRanges      int
	Activity, Error string
}

func (p *backupPage) command() command { return odradek("tier status") }

func (p *backupPage) alarms() int { return (&health.Report{Troubles: p.Troubles}).Count() }

// Restorable returns the newest restore point that odradek restore accepts without further flags, or nil. If that
// restore point is damaged, it returns nil, because the brokers then treat all earlier restore points as damaged too.
func (p *backupPage) Restorable() *clientlib.RestorePoint {
	if p.Complete.Number == 0 || p.Complete.Damaged {
		return nil
	}
	return &p.Complete
}

// commands returns the CLI commands that list the restore points and check one topic, preferably a damaged one. A
// restore rejects a topic that already exists, even in a dry run, so the check restores the topic under another name.
func (p *backupPage) commands(to target, keyFile string) string {
	from, topic := []string{"--from", p.URL, "--source", p.StoreID}, "TOPIC"
	if keyFile != "" {
		from = append(from, "--key-file", keyFile)
	}
	if len(p.Rows) > 0 && !strings.HasPrefix(p.Rows[0].Topic, "_") {
		topic = p.Rows[0].Topic
	}
	check := odradek("restore").with(from...).with("--topic", topic+"=restore-check", "--dry-run")
	if p.Newest.Damaged {
		check = check.with("--allow-loss")
	}
	return odradek("backup list").with(from...).line("") + "\n" + to.line(check)
}

func (c *Console) backup(w http.ResponseWriter, r *http.Request, s *session) error {
	found, err := s.cluster(r.Context())
	if err != nil {
		return err
	}
	if len(found.Tier) == 0 { // ask again, because the health check discards the error
		ctx, cancel := s.admin().WithTimeout(r.Context(), brokerTimeout)
		defer cancel()
		if found.Tier, err = s.admin().TierStatus(ctx); len(found.Tier) == 0 && !errors.Is(err, proto.ErrUnsupported) {
			return cmp.Or(err, errors.New("no broker has reported the state of the backup: see the Overview page"))
		}
	}
	page := backupOf(found.Report)
	if page.Enabled {
		const key = "backup.exclude.topics"
		page.Excluded = s.brokerConfigs(r.Context(), key)[key]
	}
	page.Search = field(r.URL.Query(), "q")
	page.Rows, page.paging = paginate(r, slices.DeleteFunc(page.Rows,
		func(row backupRow) bool { return !containsFold(row.Topic, page.Search) }))
	page.Commands = page.commands(c.target(s), c.options.Backup.KeyFile)
	if page.StoreID != "" && page.Newest.Number > 0 {
		c.listPoints(r, page)
		page.sizeTopics(found.Topics)
	}
	return c.show(w, r, s, "backup", "Backup", page)
}

// containsFold reports whether a text contains a search term, ignoring case.
func containsFold(text, search string) bool {
	return strings.Contains(strings.ToLower(text), strings.ToLower(search))
}

func backupOf(report *health.Report) *backupPage {
	page := &backupPage{NoStore: len(report.Tier) == 0, Offline: report.Offline()}
	for i := range report.Tier {
		if b := &report.Tier[i]; i == 0 || b.Backup.Enabled && (!page.Enabled || b.Broker == b.Coordinator) {
			page.BackupStatus, page.URL, page.StoreID = b.Backup, b.URL, b.StoreID
		}
	}
	if u, err := url.Parse(page.URL); err == nil && u.User != nil {
		page.URL = u.Redacted()
	}
	for _, b := range report.Brokers {
		if !slices.ContainsFunc(report.Tier, func(t clientlib.TierStatus) bool { return t.Broker == b.ID }) {
			page.Silent = append(page.Silent, b.ID)
		}
	}
	for _, t := range report.Troubles {
		if strings.HasPrefix(t.Key, "store") || strings.HasPrefix(t.Key, "backup") || t.Key == "restore" {
			page.Troubles = append(page.Troubles, t)
		}
	}
	for _, p := range clientlib.TierPartitions(report.Tier) {
		if len(page.Rows) == 0 || page.Rows[len(page.Rows)-1].Topic != p.Topic {
			page.Rows = append(page.Rows, backupRow{Topic: p.Topic, Tiered: p.Tiered})
		}
		page.Rows[len(page.Rows)-1].add(&p)
		page.Total.add(&p)
	}
	slices.SortStableFunc(page.Rows, func(a, b backupRow) int { return cmp.Compare(a.rank(), b.rank()) })
	return page
}

func (row *backupRow) add(p *clientlib.TierPartition) {
	row.Partitions++
	row.Stored += p.StoredBytes
	row.Pending += p.PendingBytes
	row.Damaged += p.DamagedOffsets
	row.Error = cmp.Or(row.Error, p.Error)
	for _, m := range p.Missing {
		if len(row.Ranges) == rangesMax {
			row.MoreRanges++
		} else {
			row.Ranges = append(row.Ranges, fmt.Sprintf("partition %d: offsets %d to %d", p.Partition, m.From, m.To-1))
		}
	}
	if p.Restoring {
		row.Activity = "being restored"
	} else if p.Verifying {
		row.Activity = cmp.Or(row.Activity, "being verified")
	}
}

// rank returns the sort key of a row. Damaged topics come first, and healthy internal topics last.
func (row *backupRow) rank() int {
	return slices.Index([]bool{row.Damaged > 0, row.Error != "", !strings.HasPrefix(row.Topic, "_"), true}, true)
}

func (c *Console) createRestorePoint(w http.ResponseWriter, r *http.Request, s *session) error {
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout-brokerTimeout)
	defer cancel()
	status := "waiting for the brokers"
	point, err := s.admin().CreateRestorePoint(ctx, func(latest string) { status = latest })
	switch {
	case err != nil && ctx.Err() != nil && clientlib.Code(err) == errcode.None:
		return &httpError{http.StatusGatewayTimeout, "the restore point is not stored yet (" + status + "): the " +
			"brokers keep trying, and the Backup page shows the point when they succeed"}
	case err != nil:
		return err
	case point.Damaged || point.Partial:
		return redirectAfterChange(w, r, "/backup", "point-incomplete")
	}
	return redirectAfterChange(w, r, "/backup", "point")
}
