"""The fixture `kafka` for pytest."""

from collections.abc import Generator

import pytest
from pluggy import Result

from . import Broker, NeedsFaults, OdradekError

_BROKER = pytest.StashKey[Broker]()


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers", "kafka(nodes, topics, settings, like_production, registry): configure the kafka fixture"
    )


@pytest.fixture
def kafka(request: pytest.FixtureRequest) -> Generator[Broker]:
    """A Kafka-compatible broker for this test only. @pytest.mark.kafka(nodes=3) starts a cluster instead."""
    mark = request.node.get_closest_marker("kafka")
    broker = Broker(*mark.args, **mark.kwargs) if mark else Broker()
    request.node.stash[_BROKER] = broker
    yield broker
    broker.close()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, Result[pytest.TestReport]]:
    """Skips a test that needs faults on an external broker, and fails one whose rule never fired. Adds the latest
    requests to the report of a failed test.
    """
    report = (yield).get_result()
    if call.excinfo and call.excinfo.errisinstance(NeedsFaults):
        file, line, _ = item.location
        report.outcome, report.longrepr = "skipped", (file, (line or 0) + 1, str(call.excinfo.value))
        return
    broker = item.stash.get(_BROKER, None)
    if broker is None or call.when != "call" or report.skipped:
        return
    try:
        complaints, requests = broker.finish()
    except OdradekError as e:
        complaints, requests = [str(e)], ""
    if report.failed or complaints:
        report.sections.append(("odradek", "\n".join(complaints + [requests])))
    if complaints and report.passed:
        report.outcome, report.longrepr = "failed", "\n".join(complaints)
