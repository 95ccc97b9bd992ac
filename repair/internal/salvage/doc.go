// Package salvage assembles one log for each partition from all of its copies. [Salvage] chooses a
// reference copy, whose usable batches form the line: the history that the result follows. Other copies
// fill its holes with batches that provably belong to it. Everything else goes to lost+found.
package salvage
