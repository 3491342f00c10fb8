// Package input has no code. The packages below it read what users supply: text files, JSON, flags, times and sizes.
// All commands and the console share them, so that an input means the same everywhere. See design record 45.
package input
