"""What the schema of a Helm chart accepts, as a set of lines."""


def accepted(schema, node=None, path="$"):
    """A line for each key with each of its types, and for each choice where the schema lists them."""
    node = schema if node is None else node
    if "$ref" in node:
        node = schema["definitions"][node["$ref"].removeprefix("#/definitions/")]
    types = node.get("type", [])
    lines = {f"{path} {each}" for each in ([types] if isinstance(types, str) else types)}
    lines |= {f"{path} = {choice}" for choice in node.get("enum", [])}
    lines |= {f"{path}.{name}" for name in node.get("propertyNames", {}).get("enum", [])}
    members = {f".{name}": member for name, member in node.get("properties", {}).items()}
    members |= {"[]": node.get("items"), ".*": node.get("additionalProperties")}
    return lines.union(*(accepted(schema, member, path + step) for step, member in members.items() if isinstance(member, dict)))
