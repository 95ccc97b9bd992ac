package manifest

// Citation names a list that inputs were held against and agreed with, so that a plan or a report can be
// tied to the evidence later.
type Citation struct {
	File   string `json:"file"`   // as it was typed
	SHA256 string `json:"sha256"` // of the list itself, hexadecimal
	Files  int    `json:"files"`  // names that were compared
}
