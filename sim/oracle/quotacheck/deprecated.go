package quotacheck

// Owed is the former name of ThrottleState.
//
// Deprecated: Use ThrottleState.
type Owed = ThrottleState
