package contract

// NoteCaseCollision reports a replica that stays offline because its directory name differs from
// another one's only in letter case, on a disk that ignores case.
const NoteCaseCollision NoteKind = "case-collision"
