package group

import "odradek/core/request"

// maxStringBytes is the maximum length in bytes of a string in a group record.
const maxStringBytes = request.MaxStringBytes
