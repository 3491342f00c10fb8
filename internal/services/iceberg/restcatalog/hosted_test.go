package restcatalog

import (
	"net/http"
	"strings"
	"testing"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/services/iceberg/table"
)

func TestS3TablesGetsLowercaseColumns(t *testing.T) {
	evolution := columns.Evolve(columns.Schema{}, 0)
	home := columns.StructOf(columns.Field{Name: "zipCode", Type: columns.Of(columns.Int)})
	if _, err := evolution.Bind([]columns.Field{{Name: "Home", Type: home}}); err != nil {
		t.Fatal(err)
	}
	schema := evolution.Schema
	schema.Fields = append(schema.Fields, columns.Field{ID: 99, Name: "OfAUser", Type: columns.Of(columns.Int)})
	lower := []string{`"name":"home"`, `"name":"zipcode"`, `"name":"OfAUser"`}
	for properties, names := range map[string][]string{"": {`"name":"Home"`, `"name":"zipCode"`},
		"rest.signing-name=s3tables": lower, "warehouse=123456789012:s3tablescatalog/lake": lower} {
		c, s := start(t, properties, accept)
		m, err := c.Load(t.Context(), orders, nil)
		s.expect(err)
		for _, name := range names {
			_, err = c.Commit(t.Context(), orders, m, table.Change{Schema: &schema, Snapshot: &table.Snapshot{}})
			s.expect(err, name)
		}
		if properties != "" { // an earlier release has added the columns
			m.Schema = schema
			_, err = c.Commit(t.Context(), orders, m, table.Change{Snapshot: &table.Snapshot{}})
			s.expect(err, "add-schema", `"name":"home"`, "add-snapshot")
		}
	}
}

func TestTableWithoutRejectedPartitioning(t *testing.T) {
	for reason, created := range map[string]bool{"Partition transforms are not supported": true, "Bad name": false} {
		c, s := start(t, "", func(_ *http.Request, body string) (int, string) {
			if strings.Contains(body, `"transform":"day"`) {
				return http.StatusBadRequest, `{"error":{"message":"` + reason + `"}}`
			}
			return 0, ""
		})
		_, err := c.Create(t.Context(), orders, table.Definition{Location: "/lake/t", Schema: columns.Base(),
			Spec: table.SpecBy("day", "_kafka_timestamp", 4)})
		if created {
			s.expect(err, `"transform":"day"`, `"fields":[]`)
		} else if err == nil {
			t.Errorf("the table is unpartitioned after the error %q", reason)
		}
	}
}
