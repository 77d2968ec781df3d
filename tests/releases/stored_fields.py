"""The numbers and types of all fields in proto/, as a set of lines. No archive can hold every record that a release may store."""

import pathlib
import subprocess
import tempfile

from google.protobuf import descriptor_pb2

Field = descriptor_pb2.FieldDescriptorProto


def lines_of(scope, messages, enums):
    """The names of fields may change, since only their numbers are stored."""
    for enum in enums:
        yield from (f"{scope}{enum.name} {value.number} value" for value in enum.value)
    for message in messages:
        for field in message.field:
            kind = field.type_name.removeprefix(".openefs.pb.") or Field.Type.Name(field.type).removeprefix("TYPE_").lower()
            repeated = "repeated " * (field.label == Field.LABEL_REPEATED)
            yield f"{scope}{message.name} {field.number} {repeated}{kind}"
        yield from lines_of(f"{scope}{message.name}.", message.nested_type, message.enum_type)


def fields(source):
    """Of the tree in the directory `source`."""
    names = sorted(str(path.relative_to(source)) for path in pathlib.Path(source).glob("proto/*.proto"))
    with tempfile.NamedTemporaryFile() as file:
        subprocess.run(["protoc", "-o", file.name, *names], cwd=source, check=True)
        protos = descriptor_pb2.FileDescriptorSet.FromString(file.read()).file
    return {line for proto in protos for line in lines_of("", proto.message_type, proto.enum_type)}
