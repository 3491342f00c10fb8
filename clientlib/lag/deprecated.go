package lag

// Look is the former name of Refresh.
//
// Deprecated: Use Refresh.
func (r *Reader) Look() <-chan struct{} { return r.Refresh() }
