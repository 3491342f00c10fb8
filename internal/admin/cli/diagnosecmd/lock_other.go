//go:build !unix

package diagnosecmd

import "errors"

func isLocked(string) (bool, error) {
	return false, errors.New("this operating system cannot show whether a broker uses the directory")
}
