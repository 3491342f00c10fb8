package group

import "odradek/core/request"

// longestText is the most bytes that a string in a record of a group can have.
const longestText = request.MaxStringBytes
