// Package vfs is the disk port of the log and the dumps. It is small enough for a simulated disk that fails in every
// way in which a real one can.
//
// There are only a few types. A Disk is a tree of directories and files, and a File is an open file. OS returns the
// disk of the operating system, below one directory. Sim is a simulated disk for tests: after a power cut it has any
// content that a real disk could have. An Image is the content of a Sim, as a value.
//
// Replace replaces a file. A crash at any point leaves the old or the new content, complete:
//
//	r, err := vfs.Replace(disk, "dump.rdb")
//	... r.Write(bytes), as often as needed
//	err = r.Commit()
//	// after an error: r.Abort()
//
// To read a file, use disk.Open(name, vfs.Read), Size and io.NewSectionReader.
//
// # Guarantees
//
//	WriteAt, Allocate, Truncate   all later reads see the change; it is durable after Sync
//	WriteSynced                   durable when it returns
//	Open(Create), OpenNew,
//	Rename, Remove                visible at once; durable after SyncDir of the directory
//	MakeDir                       durable when it returns
//
// After an error of Sync or SyncDir some changes since the last sync may be lost, although reads still show them. A
// second sync may succeed and still not write them. So the program must stop, and read the disk again after a restart.
//
// After a crash any part of the changes that were not durable may exist. Each 512 bytes of a write and each operation
// on a directory survive on their own, in any order.
//
// # Fault injection
//
// A test runs its program once on a Sim without faults, and Sim.Ops returns the number of operations. Then it repeats
// the run with a fault in each of them:
//
//	for op := 1; op <= ops; op++ {
//		s := vfs.NewSim(image, vfs.Faults{Points: []vfs.Point{{op, vfs.Crash}}, Tears: vfs.AllTears}, vfs.Seeded(seed))
//		// ... run the program; it ends with ErrPowerOff
//		s.PowerCut() // the seed decides which changes survive
//		// ... start the program again, and check its data
//	}
//
// If only few changes are not synced, the test can check all images that a power cut can leave:
//
//	vfs.Each(limit, func(pick vfs.Pick) { check(s.Survivors(pick)) })
//
// For long runs, set random faults with Faults.PerMille.
//
// # Limits
//
// The package has no buffers, no file position (see io.OffsetWriter), no links and no mapped memory. It knows
// permissions only as far as OpenNew copies them and Private restricts them. Rename works only within a directory,
// because no file system makes a move between two directories durable in one step.
//
// # Design
//
// Errors are those of the operating system, with operation and path (fs.PathError). With both disks errors.Is finds
// fs.ErrNotExist, ErrNoSpace and ErrIO in them.
//
// Allocate writes zeros, although the system can reserve space without writing. After the first write to reserved space
// the next sync also writes the tables of the file, which takes as long as if the file had grown. Reserve is for files
// that are synced so rarely that the zeros cost more.
//
// Sync calls fdatasync where it exists. It writes the data, size and blocks of the file, but not its times.
//
// On ext4 and XFS under Linux, WriteSynced and the zeros of Allocate pass the page cache by, so later reads of these
// bytes come from the disk. Wherever that is refused, ordinary writes and syncs take its place.
package vfs
