"""Incidents of one broker, which is brought back by the printed steps on its own machine."""
