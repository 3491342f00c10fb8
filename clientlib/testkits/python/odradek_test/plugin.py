"""The fixture `kafka` for pytest."""

import pytest

from . import Broker, NeedsFaults, OdradekError


def pytest_configure(config):
    config.addinivalue_line(
        "markers", "kafka(nodes, topics, settings, like_production, registry): configure the kafka fixture")


@pytest.fixture
def kafka(request):
    """A Kafka-compatible broker for this test only. @pytest.mark.kafka(nodes=3) starts a cluster instead."""
    mark = request.node.get_closest_marker("kafka")
    broker = Broker(*mark.args, **mark.kwargs) if mark else Broker()
    request.node._odradek = broker
    yield broker
    broker.close()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """Skips a test that needs faults on an external broker, and fails one whose rule never fired. Adds the latest
    requests to the report of a failed test.
    """
    report = (yield).get_result()
    if call.excinfo and call.excinfo.errisinstance(NeedsFaults):
        report.outcome, report.longrepr = "skipped", (item.location[0], item.location[1] + 1, str(call.excinfo.value))
        return
    broker = getattr(item, "_odradek", None)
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
