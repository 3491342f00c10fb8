"""A Kafka-compatible broker for a test: in memory, ready in milliseconds, broken on demand.

With pytest, ask for the fixture `kafka`. Without it: `with odradek_test.Broker() as kafka: ...`.
Times are seconds or timedeltas. docs/develop/test-broker.md in Odradek's repository is the manual.
"""

import base64
import collections
import datetime
import http.client
import json
import os
import subprocess
import tempfile
import urllib.parse

CONTROLLER = 100
"""The node that controls a cluster of several brokers."""

Record = collections.namedtuple("Record", "partition offset timestamp key value headers")
"""Key and value are bytes or None, timestamp is in milliseconds, headers is a list of pairs."""


class OdradekError(Exception):
    """The broker could not do what it was asked."""


class NeedsFaults(OdradekError):
    """ODRADEKTEST_BOOTSTRAP names another broker, which cannot be broken."""


def _binary():
    own = os.path.join(os.path.dirname(__file__), "bin", "odradek.exe" if os.name == "nt" else "odradek")
    return os.environ.get("ODRADEKTEST_BINARY", "").strip() or own


def _ms(time):
    return 1000 * (time.total_seconds() if isinstance(time, datetime.timedelta) else time)


def _text(value):
    return str(value).lower() if isinstance(value, bool) else str(value)


def _encode(data):
    if data is None:
        return None
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def _decode(text):
    return None if text is None else base64.b64decode(text)


class Broker:
    """One broker, or a cluster of `nodes`. `topics` maps names to numbers of partitions."""

    def __init__(self, nodes=1, topics=None, settings=None, like_production=False, registry=False):
        command = [_binary(), "test-broker", f"--nodes={nodes}"]
        command += [f"--topic={name}:{count}" for name, count in (topics or {}).items()]
        command += [f"--set={key}={_text(value)}" for key, value in (settings or {}).items()]
        command += ["--like-production"] if like_production else []
        command += ["--registry"] if registry else []
        self._said = tempfile.TemporaryFile()
        try:  # it ends with its standard input, and so with this process
            self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._said)
        except OSError as e:
            self._said.close()
            raise OdradekError(f"{command[0]} failed to start: {e}. Install this platform's wheel, "
                               "or set ODRADEKTEST_BINARY to the path of odradek") from None
        line = self._process.stdout.readline()
        if not line:
            raise OdradekError(f"the broker failed to start: {self._end()}")
        started = json.loads(line)
        self.bootstrap = started["bootstrap"]
        """bootstrap.servers: host:port, and of a cluster several with commas between them."""
        self.registry_url = started.get("registry")
        """schema.registry.url, or None without registry=True."""
        self._control = urllib.parse.urlsplit(started["control"])

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        try:
            complaints = self.finish()[0] if kind is None else []
        finally:
            self.close()
        if complaints:
            raise AssertionError("\n".join(complaints))

    def close(self):
        """Ends the broker."""
        if not self._said.closed:
            self._end()

    def _end(self):
        self._process.stdin.close()
        self._process.stdout.close()
        if os.name != "nt":
            self._process.terminate()  # a child that the test has forked holds the pipe open
        self._process.wait()
        with self._said:
            self._said.seek(0)
            return self._said.read().decode(errors="replace").strip()

    def _ask(self, verb, **fields):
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

    def finish(self):
        """Ends all rules. Returns complaints of those that never struck, and the last requests as text."""
        answer = self._ask("finish")
        return answer["complaints"], answer["report"]

    def topic(self, name, partitions=1, configs=None):
        """Makes a topic."""
        configs = {key: _text(value) for key, value in (configs or {}).items()}
        self._ask("topic", name=name, partitions=partitions, configs=configs)

    def records(self, topic, at_least=0):
        """Returns a topic's committed records by partition and offset, once there are so many."""
        return [Record(r["partition"], r["offset"], r["timestamp"], _decode(r["key"]), _decode(r["value"]),
                       [(h["key"], _decode(h["value"])) for h in r["headers"]])
                for r in self._ask("records", topic=topic, least=at_least)["records"]]

    def send(self, topic, value, key=None, partition=None, headers=()):
        """Puts a record into a topic. No rule strikes it."""
        pairs = headers.items() if hasattr(headers, "items") else headers
        headers = [{"key": k, "value": _encode(v)} for k, v in pairs]
        record = {"key": _encode(key), "value": _encode(value), "partition": partition, "headers": headers}
        self._ask("send", topic=topic, records=[record])

    def committed(self, group, topic, partition=0):
        """Returns the offset that a group has committed; -1: none."""
        return self._ask("committed", group=group, topic=topic, partition=partition)["offset"]

    def leader(self, topic, partition=0):
        """Returns the broker that leads a partition; -1: none does."""
        return self._ask("leader", topic=topic, partition=partition)["node"]

    def on(self, request, *, topic=None, partition=None, group=None, client_id=None, node=None, times=None,
           from_=None, optional=False):
        """Selects requests, such as "Produce". The rule stands once one of its actions is called."""
        return Selector(self, {"request": request, "topic": topic, "partition": partition, "group": group,
                               "clientId": client_id, "node": node, "times": times, "from": from_,
                               "optional": optional})

    def kill(self, node=1):
        """Ends a broker as kill -9 does."""
        self._ask("kill", node=node)

    def power_off(self, node=1):
        """Ends a broker, and takes all from its disk that was not synced."""
        self._ask("powerOff", node=node)

    def stop(self, node=1):
        """Ends a broker in order."""
        self._ask("stop", node=node)

    def start(self, node=1):
        """Starts a broker that has ended, with its disk and at its port."""
        self._ask("start", node=node)

    def pause(self, node, time):
        """Has a broker stand still for a time. Returns at once."""
        self._ask("pause", node=node, ms=_ms(time))

    def fill_disk(self, node=1):
        """Has a broker refuse records with KAFKA_STORAGE_ERROR."""
        self._ask("fillDisk", node=node)

    def free_disk(self, node=1):
        """Takes fill_disk back."""
        self._ask("freeDisk", node=node)

    def cut(self, a, b):
        """Keeps two nodes from reaching one another."""
        self._ask("cut", a=a, b=b)

    def heal(self):
        """Ends all cuts."""
        self._ask("heal")

    def move_leader(self, topic, partition=0):
        """Has another broker lead a partition, and returns which."""
        return self._ask("moveLeader", topic=topic, partition=partition)["node"]

    def move_coordinator(self, group):
        """Has another broker coordinate a group, and returns which."""
        return self._ask("moveCoordinator", group=group)["node"]

    def expire(self, group, member=None):
        """Takes a member out of a group, by its id or its client id; None: all."""
        self._ask("expire", group=group, member=member)

    def advance(self, time):
        """Moves the brokers' clock. Clients do not know: members of groups were silent for so long."""
        self._ask("advance", ms=_ms(time))


class Selector:
    """Requests that a rule is to strike. Each method has it stand, and returns the Rule."""

    def __init__(self, broker, fields):
        self._broker, self._fields = broker, fields

    def _add(self, action, **more):
        return Rule(self._broker, self._broker._ask("on", action=action, **self._fields, **more)["rule"])

    def error(self, code):
        """Nothing is done, and the answer is an error, by Kafka's name or number."""
        return self._add("error", code=str(code))

    def delay(self, time):
        """The request is done, and its answer comes late."""
        return self._add("delay", ms=_ms(time))

    def throttle(self, time):
        """The request is done, and the client is told to pause."""
        return self._add("throttle", ms=_ms(time))

    def lose_request(self):
        """Nothing is done, and the connection falls silent."""
        return self._add("loseRequest")

    def lose_answer(self):
        """The request is done, and the connection closes in place of the answer."""
        return self._add("loseAnswer")

    def close(self):
        """Nothing is done, and the connection closes."""
        return self._add("close")

    def count(self):
        """Requests are only counted."""
        return self._add("count")


class Rule:
    """A rule that stands."""

    def __init__(self, broker, number):
        self._broker, self._number = broker, number

    def hits(self):
        """Returns how often it has struck."""
        return self.wait(0)

    def wait(self, hits=1):
        """Returns its hits, once they are so many."""
        return self._broker._ask("hits", rule=self._number, least=hits)["hits"]

    def remove(self):
        """Ends it."""
        self._broker._ask("remove", rule=self._number)
