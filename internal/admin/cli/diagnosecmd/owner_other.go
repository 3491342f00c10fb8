//go:build !unix

package diagnosecmd

import "io/fs"

func belongsToRoot(fs.FileInfo) bool { return false }
