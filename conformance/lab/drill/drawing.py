"""Draws an incident from a seed. Nothing else affects the draw."""

import random
from dataclasses import dataclass, replace

NEWEST = "4.4"
CLUSTERS = [(NEWEST, "combined"), (NEWEST, "separate")] * 2 + [("3.9", "combined"), ("3.9", "separate"), ("3.9", "zookeeper")]
FAULTS = {"power": 5, "unclean": 4, "dead": 2, "full": 1, "unreadable": 1.5, "deleted": 1.5, "metadata": 1.5}  # with their weights
MEANWHILE = ("reassignment", "partitions", "lag", "restart")
HABITS = {"slow": 0.1, "repeats": 0.25, "forgets": 0.35}  # with their chances
RECOVER = 0.7  # the chance that the operator uses kafsck recover
RESTARTS = ("", "", "plain", "prestart")  # after a power cut or an election
LIFE = 1 / 3  # the chance that a short ordinary life comes before the faults
ONE_NODE = 0.12  # the chance that the cluster is one combined node
ONE_NODE_FAULTS = ("power", "full", "unreadable", "deleted", "metadata")
STREAMS_FAULTS = ("unclean", "power", "deleted")
EVIDENCE = {"copies": 3, "copies-without-times": 2, "some-nodes": 1, "some-topics": 1, "bundles": 3, "directories": 2}


@dataclass(frozen=True)
class Draw:
    seed: int
    release: str
    quorum: str  # combined, separate or zookeeper
    brokers: tuple[int, ...]  # the first three vote if the nodes are combined
    dirs: int
    topics: tuple[str, ...]
    groups: tuple[str, ...]
    faults: tuple[str, ...]
    power: str  # what a power cut leaves: short-files, zero-pages or zeroed-files
    elections: int
    unclean_allowed: bool  # by the topics' setting; otherwise somebody forces the elections
    deleted: str  # the topic
    adopt: bool  # the operator prefers to adopt a deleted topic
    meanwhile: tuple[str, ...]
    evidence: str
    quick: bool
    server_logs: bool
    habits: tuple[str, ...]  # the operator takes minutes, repeats a step, or loses the terminal
    secured: bool
    clients_survive: bool  # they run through a power cut
    streams: bool  # the applications and the cluster are those of streamsdrill.py
    recover: bool = False
    restarts: str = ""  # the nodes start by themselves before the operator arrives: plain, or with kafsck prestart
    life: bool = False

    def random(self, purpose: str) -> random.Random:
        """Each purpose has its own generator, so that the timing of one cannot change the choices of another."""
        return random.Random(f"{self.seed} {purpose}")

    @property
    def outages(self) -> list[str]:
        """The events that each take one broker away while the cluster has to go on."""
        elections = [f"election-{number + 1}" for number in range(self.elections)]
        return ["full"] * ("full" in self.faults) + elections + ["lag"] * ("lag" in self.meanwhile)

    @property
    def victims(self) -> dict[str, int]:
        """The broker of each event. Of two outages, the first is that of the last broker, which is no voter if there are four."""
        rng = self.random("victims")
        order = rng.sample(self.brokers, len(self.brokers))
        if len(self.outages) > 1:
            order.sort(key=lambda n: n != self.brokers[-1])
        victims = dict(zip(self.outages, order))
        others = [n for n in self.brokers if n != victims.get("full")]
        return victims | dict(zip([fault for fault in ("dead", "unreadable") if fault in self.faults], rng.sample(others, min(2, len(others)))))

    def is_possible(self) -> bool:
        """The cluster must keep its quorum through the outages. A copy without a server log cannot show that its disk was full."""
        spare = 1 if self.quorum == "combined" and len(self.brokers) == 3 else 2
        shows_space = self.server_logs or self.evidence in ("bundles", "directories")
        return len(self.outages) <= spare and (shows_space or "full" not in self.faults)

    def __str__(self) -> str:
        habits = list(self.habits) or ["-"]
        if self.streams:
            return f"{self.release} secured streams | {self.faults[0]} | {' '.join(habits)}"
        details = {
            "power": self.power + ",clients-survive" * self.clients_survive,
            "unclean": f"{self.elections},{'allowed' if self.unclean_allowed else 'forced'}",
            "deleted": f"{self.deleted},{'adopt' if self.adopt else 'export'}",
        } | {fault: str(n) for fault, n in self.victims.items()}
        parts = [
            [self.release, self.quorum, f"brokers={len(self.brokers)}", f"dirs={self.dirs}", *["secured"] * self.secured, *["life"] * self.life],
            [*self.topics, *self.groups],
            [f"{fault}({details[fault]})" if fault in details else fault for fault in self.faults],
            [*self.meanwhile, *[f"all-restart({self.restarts})"] * bool(self.restarts)] or ["-"],
            ["recover" if self.recover else self.evidence, "quick" if self.quick else "full", *["server-logs"] * self.server_logs],
            habits,
        ]
        return " | ".join(map(" ".join, parts))


def draw(seed: int) -> Draw:
    rng = random.Random(seed)
    count = rng.choice([1, 1, 1, 2, 2, 3])
    faults: set[str] = set()
    while len(faults) < count:
        faults.update(rng.choices(list(FAULTS), list(FAULTS.values())))
    while not (drawn := draw_around(seed, tuple(fault for fault in FAULTS if fault in faults), rng)).is_possible():
        pass
    own = drawn.random("one node")
    return on_one_node(drawn, own) if own.random() < ONE_NODE else drawn


def with_recover(drawn: Draw) -> Draw:
    """Let the operator of most draws use kafsck recover, which collects bundles. The incident stays the same."""
    if drawn.streams or drawn.random("recover").random() >= RECOVER:
        return drawn
    return replace(drawn, recover=True, evidence="bundles")


def with_restarts(drawn: Draw) -> Draw:
    """Let all nodes restart by themselves in half of the draws with a power cut or an election. The clients then keep running."""
    if drawn.streams or not {"power", "unclean"} & set(drawn.faults):
        return drawn
    restarts = drawn.random("nodes return").choice(RESTARTS)
    return replace(drawn, restarts=restarts, clients_survive=drawn.clients_survive or bool(restarts))


def with_life(drawn: Draw) -> Draw:
    """Begin a third of the draws with restarts and changes of leader. The incident stays the same."""
    return replace(drawn, life=not drawn.streams and drawn.random("life").random() < LIFE)


def on_one_node(drawn: Draw, rng: random.Random) -> Draw:
    """Reduce a draw to one node with one replica. It has one fault, because nearly each takes the entire cluster away."""
    fault = rng.choices(ONE_NODE_FAULTS, [FAULTS[name] for name in ONE_NODE_FAULTS])[0]
    possible = ("restart",) if fault == "full" else ("partitions", "restart")
    return replace(
        drawn,
        quorum="combined",
        brokers=drawn.brokers[:1],
        faults=(fault,),
        elections=0,
        unclean_allowed=False,
        meanwhile=tuple(event for event in drawn.meanwhile if event in possible),
        evidence="directories" if drawn.evidence == "some-nodes" else drawn.evidence,
        server_logs=drawn.server_logs or fault == "full",
        clients_survive=drawn.clients_survive and fault == "power",
        streams=False,
    )


def draw_around(seed: int, faults: tuple[str, ...], rng: random.Random) -> Draw:
    release, quorum = rng.choice(CLUSTERS)
    topics = ["orders", *(topic for topic in ("state", "ledger", "mirror") if rng.random() < 0.7)]
    return Draw(
        seed=seed,
        release=release,
        quorum=quorum,
        brokers=tuple(rng.sample(range(1, 9), rng.choice([3, 3, 4]))),
        dirs=rng.choice([1, 1, 2]),
        topics=tuple(topics),
        groups=rng.choice([("billing",), ("legacy",), ("billing", "legacy"), ("billing", "legacy")]),
        faults=faults,
        power=rng.choice(["short-files", "zero-pages", "zeroed-files"]),
        elections=rng.choice([1, 1, 2]) * ("unclean" in faults),
        unclean_allowed=rng.random() < 0.5 and "unclean" in faults,
        deleted=rng.choice([topic for topic in topics if topic != "mirror"]),
        adopt=rng.random() < 0.5,
        meanwhile=tuple(event for event in MEANWHILE if rng.random() < 0.22),
        evidence=rng.choices(list(EVIDENCE), list(EVIDENCE.values()))[0],
        quick=rng.random() < 0.5,
        server_logs=rng.random() < 0.4,
        habits=tuple(habit for habit, chance in HABITS.items() if rng.random() < chance),
        secured=rng.random() < 0.25,
        clients_survive=rng.random() < 0.3 and "power" in faults,
        streams=rng.random() < 0.15 and release == NEWEST and len(faults) == 1 and faults[0] in STREAMS_FAULTS,
    )
