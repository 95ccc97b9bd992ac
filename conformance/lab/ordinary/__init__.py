"""The ordinary life of a cluster, and three incidents after it."""
