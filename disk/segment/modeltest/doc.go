// Package modeltest compares package segment with a reference model, under random operations, schedules, crashes and
// damage (design record 141). It has only tests.
//
// A world plays the core and the host of one node. Start reading at TestModel, and then at the type log.
package modeltest
