// Package base holds the utilities of the core, such as timers, random numbers and the coder of stored records.
package base
