"""What an ordinary operator does besides taking the steps."""

import time

from .drawing import Draw

PAUSE = 120  # seconds; longer than a broker keeps a deleted topic, and than any session or transaction of the lab


class Habits:
    """Each habit of the draw shows at a random step, about every third one."""

    def __init__(self, draw: Draw) -> None:
        self.chance = draw.random("habits")
        self.left = {habit: 1 if habit == "slow" else 2 for habit in draw.habits}

    def shows(self, habit: str) -> bool:
        if not self.left.get(habit) or self.chance.random() >= 0.3:
            return False
        self.left[habit] -= 1
        return True

    def take_minutes(self) -> None:
        if self.shows("slow"):
            time.sleep(PAUSE)
