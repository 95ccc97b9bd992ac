"""The drill: a seeded incident on a real cluster, an operator who takes the printed steps, and clients as the judge."""
