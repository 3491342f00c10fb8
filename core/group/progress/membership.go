package progress

// Membership is the state of a classic group in its coordinator's memory.
type Membership struct {
	State            string
	Generation       int32
	Protocol, Leader string
	IDs              []string // sorted: the members, and the member IDs that were issued but not used yet
}
