package admin

// Admit is the former name of SetAuthenticator.
//
// Deprecated: Use SetAuthenticator.
func (s *Server) Admit(visit func(user, password, host string) error) { s.SetAuthenticator(visit) }
