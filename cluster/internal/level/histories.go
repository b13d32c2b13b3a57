package level

// Histories are the terms of a group's earlier entries, in the records of its snapshots. Older releases ignore them in
// messages, so nodes send them at any level.
const Histories = 8
