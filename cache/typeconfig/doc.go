// Package typeconfig defines the settings that affect writes to Bloom filters, cuckoo filters and time series.
//
// All replicas must run a write with the same values, so the node that builds a log entry records its own in the entry.
// Package config parses the settings into this form, and commands read them from module.Request.
package typeconfig
