package cli

// Beside is the former name of Services.
//
// Deprecated: Use Services.
type Beside = Services

// LastWords is the former name of ExitError.
//
// Deprecated: Use ExitError.
type LastWords = ExitError
