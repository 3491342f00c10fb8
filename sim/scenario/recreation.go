package scenario

// ForRecreation is the PRNG stream for the power losses that follow the recreation of a topic.
const ForRecreation Purpose = 0x3550

// generateRecreation targets power losses at a recreated topic. It applies to the runs of the brief profile whose
// journal can hold entries of both the deleted topic and its successor.
func generateRecreation(o *Options) {
	if o.Profile.spec().recreates && o.Journal.Part > 1000 && o.Journal.Least == 1 && o.Clients[0].Churn > 0 {
		o.Clients[0].Recreates = true
	}
}
