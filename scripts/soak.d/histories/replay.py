"""The verdict on a history: its transactions run again, one by one, in a reference database."""

from collections.abc import Sequence

from harness import Fault
from histories.transaction import Outcome, Session, Transaction, ask


class Anomaly(Fault):
    """The history is not strictly serializable in the order of its commits."""


def replay(reference: Session, transactions: Sequence[Transaction], order: Sequence[int]) -> None:
    """Raises an Anomaly, or returns. `order` has the numbers of the transactions that the feed shows.

    The feed does not show readers. Each takes the first state that gives its replies, once all that ended before it began have
    their places. A later state would only leave less room for others.
    """
    writers = writers_in_order(transactions, order)
    unplaced = sorted((one for one in transactions if one.outcome == Outcome.COMMITTED), key=lambda one: one.ended)
    readers = sorted(set(unplaced).difference(writers), key=lambda one: one.began)
    for writer in writers:
        for reader in list(readers):
            if unplaced[0].ended < reader.began:
                break
            if not difference(reference, reader, commits=False):
                readers.remove(reader)
                unplaced.remove(reader)
        if unplaced and (earlier := unplaced[0]).ended < writer.began:
            if earlier in readers:
                raise Anomaly(f"no state within its time fits {earlier}\n  {difference(reference, earlier, commits=False)}")
            raise Anomaly(f"the feed has {writer}\n  before {earlier}\n  which had ended when that began")
        if found := difference(reference, writer, commits=True):
            beside = [str(other) for other in writers[: writers.index(writer)] if other.ended > writer.began]
            raise Anomaly("\n  ".join([f"the replay differs in {writer}", found, *(f"after {one}" for one in beside[-5:])]))
        if writer.outcome == Outcome.COMMITTED:
            unplaced.remove(writer)
    assert not unplaced, "a history ends with a writer"


def writers_in_order(transactions: Sequence[Transaction], order: Sequence[int]) -> list[Transaction]:
    """This settles the unknown outcomes, and checks the known ones."""
    shown = set(order)
    for one in transactions:
        if one.outcome == Outcome.ABORTED and one.number in shown:
            raise Anomaly(f"the feed has {one}")
        if one.outcome == Outcome.COMMITTED and one.has_written and one.number not in shown:
            raise Anomaly(f"the feed lacks {one}")
    by_number = {one.number: one for one in transactions}
    return [by_number[number] for number in order]


def difference(reference: Session, transaction: Transaction, commits: bool) -> str:
    """Runs the transaction, and describes the first reply that is not the recorded one. Empty if there is none."""
    in_block = bool(transaction.begin) or not commits
    if in_block:
        reference.run("BEGIN")
    found = ""
    for step in [*transaction.steps, transaction.commit] if in_block and commits else transaction.steps:
        reply = ask(reference, step.statement)
        if reply != step.reply and (step.reply or reply.refusal):
            found = f"{step.statement} gives {reply} in the replay, and gave {step.reply}"
            break
    if not commits:
        reference.run("ROLLBACK")
    return found
