package group

import "odradek/core/request"

// longestText is the maximum length in bytes of a string in a group record.
const longestText = request.MaxStringBytes
