package node

// advanceDerived starts the background work for the derived state of values, unless it is already running. Its slices
// alternate with requests until none is left.
func (a *shardActor) advanceDerived() {
	if !a.deriving {
		a.deriveSlice()
	}
}

func (a *shardActor) deriveSlice() {
	if a.deriving = a.space.AdvanceDerived(); a.deriving {
		a.publishUsage()
		a.scheduleAfterInput(a.deriveSlice)
	}
}
