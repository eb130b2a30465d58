"""The state of a round that its threads share."""

import collections
import pathlib
import threading
import time
from collections.abc import Callable

from findings import Findings
from judges import Failure, FairClock, Sample, SpaceJudge
from members import Members
from plan import Plan

# Times of the fair clock. The first allows for two elections at the longest election timeout.
PATIENCE_S = 40.0
SPACE_PATIENCE_S = 12.0


def time_of_day(moment: float) -> str:
    return f"{time.strftime('%T', time.gmtime(moment))}.{int(moment % 1 * 1000):03}"


class Abandoned(Exception):
    """The round cannot continue after a finding."""


class Situation:
    def __init__(self, plan: Plan, members: Members, findings: Findings) -> None:
        self.plan = plan
        self.members = members
        self.clock = FairClock()
        self.space = SpaceJudge()
        self.tally: collections.Counter[str] = collections.Counter()  # counts requests and faults
        self.has_findings = False
        self.journal = pathlib.Path(members.file("journal.log"))
        self._findings = findings
        self._last_notes: dict[str, str] = {}  # by thread

        # The round's phases. The load and the faults end at `load_ends`. The round is calm once the faults are undone.
        self.load_ends = float("-inf")
        self.calm_since: float | None = None  # by the fair clock
        self.quiet = False  # the workloads have finished too, so nothing excuses `overloaded`
        self.abandoned = False

        # Excuses: the last moments at which these were so.
        self.volume_was_tight = self.store_was_overfilled = float("-inf")

        # The monitor may see a cause after its effect, so failed requests are judged at the end of the round.
        self.samples: list[Sample] = []
        self.failures: list[tuple[str, str, Failure]] = []  # with the request's name and the error's text
        self.copied_bytes = 0  # values that puts with ignore_value have added to the history, but not to the log

    def loading(self) -> bool:
        return not self.abandoned and time.monotonic() < self.load_ends

    def note(self, text: str) -> None:
        self._last_notes[threading.current_thread().name] = text
        self._write(text)

    def _write(self, text: str) -> None:
        with self.journal.open("a", encoding="utf-8") as out:
            out.write(f"{time_of_day(time.time())} {threading.current_thread().name}: {text}\n")

    def report(self, summary: str, detail: str = "") -> None:
        """After a fatal finding, further ones would only be its consequences."""
        context = [f"{name}: {text[:200]}" for name, text in list(self._last_notes.items())]
        if not self.abandoned and self._findings.add(self.plan.seed, summary, "\n".join([detail, str(self.plan), *context]).strip()):
            self.has_findings = True
            self._write(f"FINDING: {summary}: {detail}")
            print(f"    finding: {summary}", flush=True)

    def abandon(self, summary: str, detail: str = "") -> Abandoned:
        self.report(summary, detail)
        self.abandoned = True
        return Abandoned()

    def sleep(self, seconds: float) -> None:
        until = time.monotonic() + seconds
        while not self.abandoned:
            if (left := until - time.monotonic()) <= 0:
                return
            time.sleep(min(left, 0.1))
        raise Abandoned()

    def patience(self, seconds: float = PATIENCE_S) -> Callable[[], bool]:
        """Returns a test of whether that much calm time has passed from now on."""
        begin = self.clock.seconds
        return lambda: self.calm_since is not None and self.clock.seconds > max(begin, self.calm_since) + seconds

    def wait_for(self, holds: Callable[[], bool], seconds: float = PATIENCE_S) -> bool:
        """Waits for that much time of the fair clock, calm or not."""
        until = self.clock.seconds + seconds
        while not holds():
            if self.clock.seconds > until:
                return False
            self.sleep(0.02)
        return True
