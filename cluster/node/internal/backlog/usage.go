package backlog

// HarmlessBytes is the memory of all queues up to which they never endanger the process. It equals the default soft
// limit of one subscriber.
const HarmlessBytes = 8 << 20

// Usage is the memory of a process in bytes.
type Usage struct {
	Queues    int64
	Total     int64 // with Queues
	MaxMemory int64 // 0: not set
	Heap      int64 // the most that the machine or container has for Total and for garbage; 0: not known
}

// Endangered reports whether the process is about to run out of memory because of the queues. That is not so while
// evictions keep it near maxmemory, or while the machine has room.
func (u Usage) Endangered() bool {
	queuesMatter := u.Queues > max(HarmlessBytes, u.Heap/32)
	machineIsFull := u.Heap != 0 && u.Total > u.Heap-u.Heap/16
	return queuesMatter && machineIsFull && u.Total > u.MaxMemory+u.MaxMemory/16
}
