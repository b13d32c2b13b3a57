package cache

// dataTypes lists the types beyond Redis's classic ones. Each is declared next to its commands.
var dataTypes = []*dataType{
	&jsonType,
	&bloomType,
	&cuckooType,
	&countMinType,
	&topKType,
	&tDigestType,
	&timeSeriesType,
	&vectorSetType,
	&arrayType,
}
