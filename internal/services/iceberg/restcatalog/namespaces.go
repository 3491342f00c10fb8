package restcatalog

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"odradek/internal/services/iceberg/table"
)

// maxPages ends a listing that a faulty catalog continues forever.
const maxPages = 10_000

// listing is the result of a request for namespaces or for tables.
type listing struct {
	Next        string `json:"next-page-token"`
	Namespaces  [][]string
	Identifiers []struct{ Name string }
}

// list joins all pages. query is empty or has one parameter.
func (c *Catalog) list(ctx context.Context, path, query string) (all listing, err error) {
	for range maxPages {
		var page listing
		target := path + "?pageToken=" + escapeQuery(all.Next) + "&" + query // an empty token asks for pages
		op := operation{method: http.MethodGet, path: strings.TrimSuffix(target, "&"), result: &page}
		if _, err := c.call(ctx, op); err != nil {
			return listing{}, err
		}
		all.Next, all.Namespaces = page.Next, append(all.Namespaces, page.Namespaces...)
		all.Identifiers = append(all.Identifiers, page.Identifiers...)
		if all.Next == "" {
			return all, nil
		}
	}
	return listing{}, fmt.Errorf("the catalog's listing of %s has more than %d pages", path, maxPages)
}

// Namespaces implements table.Browser.
func (c *Catalog) Namespaces(ctx context.Context) ([]string, error) {
	all := []string{""}
	for i := 0; i < len(all); i++ {
		query := ""
		if i > 0 {
			query = "parent=" + strings.ReplaceAll(escapeQuery(all[i]), ".", levelSeparator)
		}
		children, err := c.list(ctx, "/namespaces", query)
		// A catalog with one level rejects a parent or ignores it, and a namespace may be hidden or dropped by now.
		isLeaf := i > 0 && (statusOf(err) == http.StatusNotFound || isRejection(statusOf(err)))
		if err != nil && !isLeaf {
			return nil, err
		}
		for _, levels := range children.Namespaces {
			if name := strings.Join(levels, "."); !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	return all[1:], nil
}

// Tables implements table.Browser.
func (c *Catalog) Tables(ctx context.Context, namespace string) (names []table.Name, err error) {
	tables, err := c.list(ctx, namespacePath(namespace)+"/tables", "")
	if statusOf(err) == http.StatusNotFound {
		return nil, nil
	}
	for _, t := range tables.Identifiers {
		names = append(names, table.Name{Namespace: namespace, Table: t.Name})
	}
	return names, err
}

// LacksNamespace reports whether the catalog confirms that a namespace does not exist.
func (c *Catalog) LacksNamespace(ctx context.Context, namespace string) bool {
	_, err := c.call(ctx, operation{method: http.MethodGet, path: namespacePath(namespace)})
	return statusOf(err) == http.StatusNotFound
}

// DropEmptyNamespace leaves a namespace that has tables.
func (c *Catalog) DropEmptyNamespace(ctx context.Context, namespace string) error {
	if tables, err := c.Tables(ctx, namespace); err != nil || len(tables) > 0 { // some catalogs would drop them too
		return err
	}
	_, err := c.call(ctx, operation{method: http.MethodDelete, path: namespacePath(namespace)})
	if status := statusOf(err); status == http.StatusNotFound || status == http.StatusConflict {
		return nil
	}
	return err
}

// Drop removes a table, if it exists. purged is set if the catalog deletes its files too. Some catalogs require that,
// and others forbid it.
func (c *Catalog) Drop(ctx context.Context, name table.Name) (purged bool, err error) {
	_, err = c.call(ctx, operation{method: http.MethodDelete, path: tablePath(name)})
	if statusOf(err) == http.StatusNotFound {
		return false, nil
	} else if !isRejection(statusOf(err)) {
		return false, err
	}
	_, purgeErr := c.call(ctx, operation{method: http.MethodDelete, path: tablePath(name) + "?purgeRequested=true"})
	if purgeErr != nil {
		return false, errors.Join(err, purgeErr)
	}
	return true, nil
}
