"""What happens to any cluster in the months before an incident. None of it loses a committed record."""

import time

from .cluster import PATIENCE, Cluster
from .load import Load

# Longer than a pending fetch and a round of the producers, and shorter than the time after which a follower leaves the ISR.
STALL_SECONDS = 1.2


class Life:
    def __init__(self, lab: Cluster, load: Load) -> None:
        self.lab = lab
        self.load = load

    def short(self) -> None:
        """Restart one broker, kill another, and give both their partitions back."""
        self.lab.stop(self.lab.brokers[0])
        self.start_stopped()
        if len(self.lab.brokers) > 1:  # the kill of an only node is an incident
            self.kill(self.lab.brokers[-1])
            self.start_stopped()
            self.elect_preferred()

    def start_stopped(self) -> None:
        self.lab.start_all(self.lab.stopped())
        self.settle()

    def settle(self) -> None:
        self.lab.wait_in_sync()
        self.load.wait_rounds(3)
        self.lab.wait_in_sync()

    def kill(self, broker: int) -> None:
        """The followers stall first, so that the broker has records to truncate when it returns."""
        others = [n for n in self.lab.brokers if n != broker]
        for n in others:
            self.lab.pause(n)
        time.sleep(STALL_SECONDS)
        self.lab.kill(broker)
        for n in others:
            self.lab.resume(n)
        self.lab.wait_noticed()

    def stall(self, broker: int) -> None:
        """A long pause costs the broker its partitions. It then appends the requests that have waited, and truncates them."""
        self.lab.pause(broker)
        self.lab.wait_fenced(broker)
        self.load.wait_rounds(2)
        self.lab.resume(broker)
        self.settle()

    def elect_preferred(self) -> None:
        def elected() -> bool:
            others = [state for state in self.lab.states() if state["leader"] != state["replicas"][0]]
            for state in others:
                self.lab.call("elect", topic=state["topic"], partition=state["partition"])
            return not others

        self.lab.until("the preferred leaders", elected, PATIENCE, 1)
        self.settle()
