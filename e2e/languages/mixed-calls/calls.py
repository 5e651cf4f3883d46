"""Rounds of ten calls by the official Python client. The arguments are the number of rounds and the sizes of the objects."""
import sys

from kubernetes import client, config, watch

config.load_kube_config()
settings = client.Configuration.get_default_copy()
settings.retries = False
api = client.CoreV1Api(client.ApiClient(settings))
rounds, *sizes = map(int, sys.argv[1:])

for i in range(rounds):
    name, size = f"python-{i}", sizes[i % len(sizes)]
    selector = f"metadata.name={name}"
    found = api.create_namespaced_config_map("default", {"metadata": {"name": name}, "data": {"a": "a" * size}})
    for letter in "bcde":
        found.data["a"] = letter * size
        found = api.replace_namespaced_config_map(name, "default", found)
    api.patch_namespaced_config_map(name, "default", {"data": {"b": "b"}})
    wanted = {"a": "e" * size, "b": "b"}
    assert api.read_namespaced_config_map(name, "default").data == wanted
    assert [each.data for each in api.list_namespaced_config_map("default", field_selector=selector).items] == [wanted]
    events = watch.Watch().stream(api.list_namespaced_config_map, "default", field_selector=selector)
    assert next(events)["object"].data == wanted
    events.close()
    api.delete_namespaced_config_map(name, "default")
print(f"{rounds * 10} calls")
