// Package disk has no code. The packages below it store data in files and in object stores. They execute what the core
// decides, and import no other top-level directory than core, apart from the utilities in internal/base.
//
//   - segment implements Kafka's file formats, the journal and recovery for one log directory. It starts no goroutines,
//     so the simulator runs it too.
//   - store runs segment in production, on the goroutines that write, sync and read files.
//   - vfs is the file system interface, with a real and a simulated implementation.
//   - object has the object stores and the jobs of tiered storage and backup. docs/internals/object-formats.md
//     specifies the stored objects.
//   - archive is the file format of flight recordings.
package disk
