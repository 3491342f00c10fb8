package query

import (
	"cmp"
	"slices"

	"odradek/core/config"
	"odradek/core/image"
)

// OnListener returns the addresses that the voters have registered for a controller listener. The quorum state has only
// the addresses of the first listener, which may use a different security protocol.
func OnListener(v *View, voters []config.Voter, listener string) []config.Voter {
	if listener == v.Config.ControllersListener() {
		return voters
	}
	voters = slices.Clone(voters)
	for i := range voters {
		registered := v.Image.Controller(voters[i].ID)
		if registered == nil {
			continue
		}
		named := func(e image.Endpoint) bool { return e.Name == listener }
		if at := slices.IndexFunc(registered.EndPoints, named); at >= 0 {
			e := registered.EndPoints[at]
			voters[i].Host, voters[i].Port = cmp.Or(e.Host, voters[i].Host), int32(e.Port)
		}
	}
	return voters
}
