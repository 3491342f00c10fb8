package limit

// Reached describes a fixed limit that has delayed or rejected a request, for the log. The zero value means none.
type Reached struct {
	Name   string // as in docs/reference/limits.md
	Value  int
	Remedy string
}
