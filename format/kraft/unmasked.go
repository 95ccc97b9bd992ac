package kraft

// unmasked pins what bundles leave readable: the types of records, the newest version of each, and how many tags it has.
// Bundles of different releases are compared byte by byte, so this is part of their format, and never changes. Whatever
// is added to recordTypes stays masked.
var unmasked = map[uint32]struct {
	version int16
	tags    uint32
}{
	keyRegisterBroker:           {4, 2},
	keyUnregisterBroker:         {},
	keyTopic:                    {},
	keyPartition:                {2, 3},
	keyConfig:                   {},
	keyPartitionChange:          {2, 9},
	keyFenceBroker:              {},
	keyUnfenceBroker:            {},
	keyRemoveTopic:              {},
	keyDelegationToken:          {},
	keyUserScramCredential:      {},
	keyFeatureLevel:             {},
	keyClientQuota:              {},
	keyProducerIDs:              {},
	keyBrokerRegistrationChange: {3, 4},
	keyAccessControlEntry:       {},
	keyRemoveAccessControlEntry: {},
	keyNoOp:                     {},
	keyZkMigrationState:         {},
	keyRemoveUserScram:          {},
	keyBeginTransaction:         {0, 1},
	keyEndTransaction:           {},
	keyAbortTransaction:         {0, 1},
	keyRemoveDelegationToken:    {},
	keyRegisterController:       {},
	keyClearElr:                 {},
}

// bundledTypes are the tables with which records are masked.
var bundledTypes = limitToUnmasked(recordTypes)

func limitToUnmasked(types map[uint32]*recordType) map[uint32]*recordType {
	limited := map[uint32]*recordType{}
	for key, pin := range unmasked {
		t := *types[key]
		t.message.Max = pin.version
		t.message.Fields = withTagsBelow(t.message.Fields, pin.tags)
		limited[key] = &t
	}
	return limited
}

// withTagsBelow leaves out the later tags, and all of nested structs, which had none.
func withTagsBelow(list fields, limit uint32) (kept fields) {
	for _, f := range list {
		if !f.Tagged || f.Tag < limit {
			f.Fields = withTagsBelow(f.Fields, 0)
			kept = append(kept, f)
		}
	}
	return kept
}
