package narrate

import "kafsck/replica"

func init() { stateFiles[replica.Prestart] = "a prestart file" }
