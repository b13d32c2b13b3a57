package level

// ManyMembers is the level from which a cluster or a group can have more than FewMembers, and pulses can be slow.
const ManyMembers = 5

// FewMembers is the largest number of members that earlier releases can decode.
const FewMembers = 32
