package coordinator

// Sweep visits up to n more elements of a list, and reports whether any remain. The counter left holds the number of
// unvisited elements, and 0 starts a new sweep. The list may change between calls.
func Sweep[T any](list *[]T, left *int, n int, visit func(T)) (more bool) {
	if *left == 0 {
		*left = len(*list)
	}
	// Iterate backwards, because a removed element is replaced by the last one, which has already been visited.
	for range n {
		*left = min(*left, len(*list))
		if *left == 0 {
			break
		}
		*left--
		visit((*list)[*left])
	}
	return *left > 0
}
