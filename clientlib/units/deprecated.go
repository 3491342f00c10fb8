package units

// Tell is the former name of Format.
//
// Deprecated: Use Format.
func Tell(key, value string) string { return Format(key, value) }
