package state

// Permission is the ACL operation that a request needs.
type Permission string

// The permissions on a subject.
const (
	Describe     Permission = "DESCRIBE"
	Write        Permission = "WRITE"
	Delete       Permission = "DELETE"
	AlterConfigs Permission = "ALTER_CONFIGS"
)

// Access holds the permissions of a request's caller.
type Access interface {
	// Allows reports whether the caller has a permission on a subject, a context or the whole registry.
	Allows(permission Permission, subject string) bool
	// Denial returns the error message for a request that fails because Allows returned false.
	Denial(permission Permission, subject string) string
}

func (d *decision) allows(permission Permission, subject string) bool {
	return d.request.Access == nil || d.request.Access.Allows(permission, subject)
}

func (d *decision) require(permission Permission, subject string) *Error {
	if d.allows(permission, subject) {
		return nil
	}
	return &Error{Forbidden, d.request.Access.Denial(permission, subject)}
}

// readable reports whether the caller may describe the version's subject, or a subject that references the version
// directly or indirectly. A consumer needs the referenced schemas to decode records from a topic that it may read.
func (d *decision) readable(version *Version) bool {
	if d.allows(Describe, version.Subject) {
		return true
	}
	if d.unreadable == nil {
		d.unreadable = map[*Version]bool{}
	}
	for queue := []*Version{version}; len(queue) > 0; queue = queue[1:] {
		for dependent := range d.view.dependents(queue[0]) {
			if referrer := dependent.referrer; !d.unreadable[referrer] {
				if d.allows(Describe, referrer.Subject) {
					d.unreadable = nil // reset the cache, which now lists readable versions
					return true
				}
				d.unreadable[referrer], queue = true, append(queue, referrer)
			}
		}
	}
	return false
}

// schemaForbidden returns the error for a schema that the caller may not read. The message omits the schema's subjects,
// because the caller is not allowed to list them.
func schemaForbidden(id any) *Error {
	return Errorf(Forbidden, "Reading schema %v requires DESCRIBE permission on the topic of a subject that uses or "+
		"references it; grant it with odradek acl add.", id)
}
