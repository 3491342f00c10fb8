package console

import (
	"errors"
	"fmt"
	"math"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/internal/admin/restore"
)

func TestBackupPageComparesTheStoreWithTheBrokers(t *testing.T) {
	const firstPage = math.MaxInt64
	topic, newest := clientlib.Topic{Name: "a"}, clientlib.RestorePoint{Number: 7, Time: time.Now()}
	listing := func(number int64, unreadable bool) *restore.Inventory {
		return &restore.Inventory{Points: []restore.SizedPoint{{RestorePoint: clientlib.RestorePoint{Number: number},
			Unreadable: unreadable, TopicBytes: map[[16]byte]int64{topic.ID: 9}}}}
	}
	for _, test := range []struct {
		before      int64
		result      *restore.Inventory
		err         error
		class, want string
	}{
		{firstPage, listing(7, false), nil, "well", "a 0 9 B 0 B 0 B no known damage hidden 0 – 0 B"},
		{firstPage, listing(8, false), nil, "well", "Data in point 8"},
		{firstPage, listing(6, false), nil, "wrong", "does not list point 7"},
		{firstPage, &restore.Inventory{}, nil, "wrong", "does not list point 7"},
		{firstPage, listing(7, true), nil, "wrong", "--key-file must have its key"},
		{firstPage, nil, errors.New("there is no backup at --from"), "wrong", "no backup at --backup-url"},
		{3, &restore.Inventory{}, nil, "well", "no older restore points"},
	} {
		c := new(Console)
		c.options.Backup.URL = "file://" + t.TempDir()
		c.inventories.reads = []inventoryRead{{inventoryKey{c.options.Backup, newest.Number, test.before},
			time.Now().Add(time.Hour), test.result, test.err}}
		page := &backupPage{BackupStatus: clientlib.BackupStatus{Enabled: true, Newest: newest, Complete: newest},
			Rows: []backupRow{{Topic: "a"}, {Topic: "hidden"}}}
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", fmt.Sprint("/backup?before=", test.before), nil)
		c.listPoints(r, page)
		page.sizeTopics([]clientlib.Topic{topic})
		_ = c.show(w, r, nil, "backup", "Backup", page)
		(&browser{t: t}).wantText(w.Body.String(), test.want)
		if !strings.Contains(w.Body.String(), `<strong class="`+test.class) {
			t.Errorf("%s: the verdict lacks the class %s", test.want, test.class)
		}
	}
}
