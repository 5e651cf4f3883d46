"""Runs commands in the pod `shell`. Releases up to 33 poll the socket, and so miss a frame that TLS has already read."""

from kubernetes import client, config, stream

TIMEOUT_SECONDS = 60
config.load_kube_config()


def start(script, stdin=False):
    call = client.CoreV1Api().connect_get_namespaced_pod_exec
    streams = {"stdin": stdin, "stdout": True, "stderr": True}
    return stream.stream(call, "shell", "default", command=["sh", "-c", script], _preload_content=False, **streams)


for _ in range(10):
    process = start("echo out; echo err >&2; exit 3")
    process.run_forever(TIMEOUT_SECONDS)
    assert not process.is_open()
    assert (process.read_stdout(0), process.read_stderr(0), process.returncode) == ("out\n", "err\n", 3)

shell = start("sh", stdin=True)
for _ in range(10):
    shell.write_stdin("echo out; echo err >&2\n")
    assert (shell.readline_stdout(TIMEOUT_SECONDS), shell.readline_stderr(TIMEOUT_SECONDS)) == ("out", "err")
shell.close()
