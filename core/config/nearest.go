package config

import "math"

// Nearest returns the candidate with the smallest edit distance from name.
func Nearest(name string, candidates []string) string {
	best, _ := nearest(name, "", math.MaxInt, candidates)
	return best
}

// Near returns a candidate within two edits of name, or "" if there is none.
func Near(name string, candidates []string) string {
	if best, distance := nearest(name, "", math.MaxInt, candidates); distance <= maxTypoDistance {
		return best
	}
	return ""
}

// nearest returns the candidate with the smallest edit distance from name, and that distance. It returns best and
// distance unless a candidate is closer.
func nearest(name, best string, distance int, candidates []string) (string, int) {
	for _, c := range candidates {
		if d := editDistance(name, c); d < distance {
			best, distance = c, d
		}
	}
	return best, distance
}

func names(table []Key) []string {
	out := make([]string, len(table))
	for i := range table {
		out[i] = table[i].Name
	}
	return out
}

// editDistance returns the Levenshtein distance between a and b.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := 1; i <= len(a); i++ {
		diagonal := row[0]
		row[0] = i
		for j := 1; j <= len(b); j++ {
			cost := diagonal
			if a[i-1] != b[j-1] {
				cost++
			}
			diagonal = row[j]
			row[j] = min(cost, row[j]+1, row[j-1]+1)
		}
	}
	return row[len(b)]
}
