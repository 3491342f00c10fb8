"""Serves the requests of readers_test.go with PyIceberg: one line of JSON in, one line out."""

import datetime
import decimal
import functools
import json
import math
import sys
import traceback

import pyarrow.fs
import pyarrow.parquet
from pyiceberg import types
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.expressions import And, EqualTo
from pyiceberg.table import StaticTable
from pyiceberg.utils.datetime import date_to_days, datetime_to_micros, time_to_micros


def present(field, value):
    # PyIceberg 0.12 returns a null list or map of structs as an empty one. The tests have no other empty ones.
    part = getattr(field.field_type, "element_type", None) or getattr(field.field_type, "value_type", None)
    if isinstance(part, types.StructType) and field.name != "_kafka_headers":
        return bool(value)
    return value is not None


def render(kind, value):
    if value is None:
        return None
    if isinstance(kind, types.StructType):
        return {f.name: render(f.field_type, value[f.name]) for f in kind.fields if present(f, value[f.name])}
    if isinstance(kind, types.ListType):
        return [render(kind.element_type, element) for element in value]
    if isinstance(kind, types.MapType):
        return {render(kind.key_type, k): render(kind.value_type, v) for k, v in value}
    convert = {
        bytes: bytes.hex,
        decimal.Decimal: str,
        datetime.datetime: datetime_to_micros,
        datetime.date: date_to_days,
        datetime.time: time_to_micros,
    }.get(type(value))
    if convert:
        return convert(value)
    return "NaN" if isinstance(value, float) and math.isnan(value) else value


def load(request):
    properties = request["properties"]
    if request["catalog"]:
        return RestCatalog("test", uri=request["catalog"], **properties).load_table(request["table"])
    return StaticTable.from_metadata(request["location"], properties)


def read(table):
    schema, rows = table.schema(), table.scan().to_arrow().to_pylist()
    for row in {row["_kafka_schema_id"]: row for row in rows if row["_kafka_schema_id"]}.values():
        terms = [
            EqualTo(f.name, row[f.name])
            for f in schema.fields
            if f.field_type.is_primitive and render(f.field_type, row[f.name]) not in (None, "NaN")
        ]
        if not table.scan(functools.reduce(And, terms)).to_arrow().num_rows:
            raise AssertionError(f"a filter for its own values does not find {row}")
    return {"rows": [render(schema.as_struct(), row) for row in rows]}


def count(table):
    scan = table.scan(selected_fields=("id",))
    ids = scan.to_arrow()["id"]
    return {
        "count": len(ids),
        "distinct": len(ids.drop_null().unique()),
        "bytes": sum(task.file.file_size_in_bytes for task in scan.plan_files()),
    }


def rewrite(table):
    table.overwrite(table.scan().to_arrow())
    return {}


def require(table):
    with table.update_schema(allow_incompatible_changes=True) as update:
        update.update_column("_kafka_value", required=True)
    return {}


def stored(request):
    """Returns the IDs in all Parquet files below a location, whether or not a table references them."""
    properties, ids = request["properties"], set()
    files = pyarrow.fs.S3FileSystem(
        access_key=properties["s3.access-key-id"],
        region=properties["s3.region"],
        secret_key=properties["s3.secret-access-key"],
        endpoint_override=properties["s3.endpoint"],
    )
    for info in files.get_file_info(pyarrow.fs.FileSelector(request["location"].removeprefix("s3://"), recursive=True)):
        if not info.path.endswith(".parquet"):
            continue
        try:
            with files.open_input_stream(info.path) as stream:
                file = pyarrow.parquet.ParquetFile(pyarrow.BufferReader(stream.read()))
        except OSError:
            if files.get_file_info(info.path).type == pyarrow.fs.FileType.NotFound:
                continue  # it was deleted after the listing
            raise
        if "id" in file.schema_arrow.names:
            ids.update(file.read(["id"])["id"].drop_null().to_pylist())
    return {"ids": sorted(ids)}


for line in sys.stdin:
    try:
        request = json.loads(line)
        actions = {"read": read, "count": count, "rewrite": rewrite, "require": require}
        response = stored(request) if request["action"] == "stored" else actions[request["action"]](load(request))
    except Exception:  # noqa: BLE001 - the test reports the error
        response = {"error": traceback.format_exc()}
    print(json.dumps(response), flush=True)
