// Package plan defines the stored documents of a repair: the [Plan], the gap list of a salvage
// ([Salvaged]) and the record of a run ([Done]). It decodes, validates and filters plans, and reads no logs.
package plan
