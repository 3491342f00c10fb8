"""An in-memory Kafka-compatible broker for tests. It starts in milliseconds and supports fault injection.

With pytest, ask for the fixture `kafka`. Without it: `with odradek_test.Broker() as kafka: ...`.
Times are seconds or timedeltas. docs/develop/test-broker.md in Odradek's repository is the manual.
"""

import base64
import datetime
import http.client
import json
import os
import subprocess
import tempfile
import urllib.parse
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple, Self

CONTROLLER = 100
"""The node ID of the controller in a cluster of several brokers."""

type _Time = float | datetime.timedelta
type _Data = str | bytes | None


class Record(NamedTuple):
    """A stored record. The timestamp is in milliseconds."""

    partition: int
    offset: int
    timestamp: int
    key: bytes | None
    value: bytes | None
    headers: list[tuple[str, bytes | None]]


class OdradekError(Exception):
    """An operation on the test broker failed."""


class NeedsFaults(OdradekError):
    """ODRADEKTEST_BOOTSTRAP selects an external broker, which does not support fault injection."""


def _binary() -> str:
    own = os.path.join(os.path.dirname(__file__), "bin", "odradek.exe" if os.name == "nt" else "odradek")
    return os.environ.get("ODRADEKTEST_BINARY", "").strip() or own


def _ms(time: _Time) -> float:
    return 1000 * (time.total_seconds() if isinstance(time, datetime.timedelta) else time)


def _text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _encode(data: _Data) -> str | None:
    if data is None:
        return None
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def _decode(text: str | None) -> bytes | None:
    return None if text is None else base64.b64decode(text)


class Broker:
    """One broker, or a cluster of `nodes`. `topics` maps names to numbers of partitions."""

    def __init__(
        self,
        nodes: int = 1,
        topics: Mapping[str, int] | None = None,
        settings: Mapping[str, object] | None = None,
        like_production: bool = False,
        registry: bool = False,
    ) -> None:
        command = [_binary(), "test-broker", f"--nodes={nodes}"]
        command += [f"--topic={name}:{count}" for name, count in (topics or {}).items()]
        command += [f"--set={key}={_text(value)}" for key, value in (settings or {}).items()]
        command += ["--like-production"] if like_production else []
        command += ["--registry"] if registry else []
        self._said = tempfile.TemporaryFile()  # noqa: SIM115 - _end closes it
        try:  # The broker exits when its standard input closes, and therefore with this process.
            self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._said)
        except OSError as e:
            self._said.close()
            raise OdradekError(
                f"{command[0]} failed to start: {e}. Install this platform's wheel, "
                "or set ODRADEKTEST_BINARY to the path of odradek"
            ) from None
        assert self._process.stdout
        line = self._process.stdout.readline()
        if not line:
            raise OdradekError(f"the broker failed to start: {self._end()}")
        started = json.loads(line)
        self.bootstrap: str = started["bootstrap"]
        """The value of bootstrap.servers: a comma-separated list of host:port."""
        self.registry_url: str | None = started.get("registry")
        """schema.registry.url, or None without registry=True."""
        self._control = urllib.parse.urlsplit(started["control"])

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        try:
            complaints = self.finish()[0] if kind is None else []
        finally:
            self.close()
        if complaints:
            raise AssertionError("\n".join(complaints))

    def close(self) -> None:
        """Stops the broker."""
        if not self._said.closed:
            self._end()

    def _end(self) -> str:
        assert self._process.stdin and self._process.stdout
        self._process.stdin.close()
        self._process.stdout.close()
        if os.name != "nt":
            self._process.terminate()  # A child that the test has forked holds the pipe open.
        self._process.wait()
        with self._said:
            self._said.seek(0)
            return self._said.read().decode(errors="replace").strip()

    def _ask(self, verb: str, **fields: object) -> Any:
        __tracebackhide__ = True
        connection = http.client.HTTPConnection(self._control.netloc, timeout=90)
        try:
            connection.request("POST", f"{self._control.path}/{verb}", json.dumps(fields).encode())
            response = connection.getresponse()
            answer = json.load(response)
        except OSError as e:
            ended = self._process.poll() is not None and not self._said.closed
            raise OdradekError(f"{verb}: the broker is not responding: {self._end() if ended else e}") from None
        finally:
            connection.close()
        if response.status != 200:
            raise (NeedsFaults if response.status == 409 else OdradekError)(answer["error"])
        return answer

    def finish(self) -> tuple[list[str], str]:
        """Removes all rules. Returns a message for each rule that never fired, and the latest requests as text."""
        answer = self._ask("finish")
        return answer["complaints"], answer["report"]

    def topic(self, name: str, partitions: int = 1, configs: Mapping[str, object] | None = None) -> None:
        """Creates a topic."""
        configs = {key: _text(value) for key, value in (configs or {}).items()}
        self._ask("topic", name=name, partitions=partitions, configs=configs)

    def records(self, topic: str, at_least: int = 0) -> list[Record]:
        """Waits for the given number of committed records, and returns them by partition and offset."""
        return [
            Record(
                r["partition"],
                r["offset"],
                r["timestamp"],
                _decode(r["key"]),
                _decode(r["value"]),
                [(h["key"], _decode(h["value"])) for h in r["headers"]],
            )
            for r in self._ask("records", topic=topic, least=at_least)["records"]
        ]

    def send(
        self,
        topic: str,
        value: _Data,
        key: _Data = None,
        partition: int | None = None,
        headers: Mapping[str, _Data] | Iterable[tuple[str, _Data]] = (),
    ) -> None:
        """Produces a record. Fault rules do not apply to it."""
        pairs = headers.items() if isinstance(headers, Mapping) else headers
        encoded = [{"key": k, "value": _encode(v)} for k, v in pairs]
        record = {"key": _encode(key), "value": _encode(value), "partition": partition, "headers": encoded}
        self._ask("send", topic=topic, records=[record])

    def committed(self, group: str, topic: str, partition: int = 0) -> int:
        """Returns a group's committed offset, or -1 if there is none."""
        return int(self._ask("committed", group=group, topic=topic, partition=partition)["offset"])

    def leader(self, topic: str, partition: int = 0) -> int:
        """Returns the leader of a partition, or -1 if there is none."""
        return int(self._ask("leader", topic=topic, partition=partition)["node"])

    def on(
        self,
        request: str,
        *,
        topic: str | None = None,
        partition: int | None = None,
        group: str | None = None,
        client_id: str | None = None,
        node: int | None = None,
        times: int | None = None,
        from_: int | None = None,
        optional: bool = False,
    ) -> Selector:
        """Selects requests, such as "Produce". Call an action on the result to activate the rule."""
        return Selector(
            self,
            {
                "request": request,
                "topic": topic,
                "partition": partition,
                "group": group,
                "clientId": client_id,
                "node": node,
                "times": times,
                "from": from_,
                "optional": optional,
            },
        )

    def kill(self, node: int = 1) -> None:
        """Kills a broker, like kill -9."""
        self._ask("kill", node=node)

    def power_off(self, node: int = 1) -> None:
        """Kills a broker and discards its unsynced data."""
        self._ask("powerOff", node=node)

    def stop(self, node: int = 1) -> None:
        """Shuts a broker down gracefully."""
        self._ask("stop", node=node)

    def start(self, node: int = 1) -> None:
        """Restarts a stopped broker with the same disk and port."""
        self._ask("start", node=node)

    def pause(self, node: int, time: _Time) -> None:
        """Pauses a broker for a time. Returns immediately."""
        self._ask("pause", node=node, ms=_ms(time))

    def fill_disk(self, node: int = 1) -> None:
        """Makes a broker reject records with KAFKA_STORAGE_ERROR."""
        self._ask("fillDisk", node=node)

    def free_disk(self, node: int = 1) -> None:
        """Reverts fill_disk."""
        self._ask("freeDisk", node=node)

    def cut(self, a: int, b: int) -> None:
        """Partitions the network between two nodes."""
        self._ask("cut", a=a, b=b)

    def heal(self) -> None:
        """Ends all network partitions."""
        self._ask("heal")

    def move_leader(self, topic: str, partition: int = 0) -> int:
        """Moves a partition's leadership to another broker, and returns its ID."""
        return int(self._ask("moveLeader", topic=topic, partition=partition)["node"])

    def move_coordinator(self, group: str) -> int:
        """Moves a group to another coordinator, and returns its ID."""
        return int(self._ask("moveCoordinator", group=group)["node"])

    def expire(self, group: str, member: str | None = None) -> None:
        """Removes a member from a group, by member ID or client ID. None removes all members."""
        self._ask("expire", group=group, member=member)

    def advance(self, time: _Time) -> None:
        """Advances only the brokers' clock, so group members appear to have been silent for that long."""
        self._ask("advance", ms=_ms(time))


class Selector:
    """Selects the requests for a fault rule. Each method activates the rule and returns it."""

    def __init__(self, broker: Broker, fields: dict[str, object]) -> None:
        self._broker, self._fields = broker, fields

    def _add(self, action: str, **more: object) -> Rule:
        return Rule(self._broker, self._broker._ask("on", action=action, **self._fields, **more)["rule"])

    def error(self, code: str | int) -> Rule:
        """Responds with an error, given by Kafka's name or code, without executing the request."""
        return self._add("error", code=str(code))

    def delay(self, time: _Time) -> Rule:
        """Executes the request and delays its response."""
        return self._add("delay", ms=_ms(time))

    def throttle(self, time: _Time) -> Rule:
        """Executes the request and returns a throttle time to the client."""
        return self._add("throttle", ms=_ms(time))

    def lose_request(self) -> Rule:
        """Drops the request and stops responding on its connection."""
        return self._add("loseRequest")

    def lose_answer(self) -> Rule:
        """Executes the request and closes the connection instead of responding."""
        return self._add("loseAnswer")

    def close(self) -> Rule:
        """Closes the connection without executing the request."""
        return self._add("close")

    def count(self) -> Rule:
        """Only counts the matching requests."""
        return self._add("count")


class Rule:
    """An active fault rule."""

    def __init__(self, broker: Broker, number: int) -> None:
        self._broker, self._number = broker, number

    def hits(self) -> int:
        """Returns how often the rule has fired."""
        return self.wait(0)

    def wait(self, hits: int = 1) -> int:
        """Waits until the rule has fired the given number of times, and returns the count."""
        return int(self._broker._ask("hits", rule=self._number, least=hits)["hits"])

    def remove(self) -> None:
        """Removes the rule."""
        self._broker._ask("remove", rule=self._number)
