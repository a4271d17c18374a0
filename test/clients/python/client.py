"""What programs on Kubernetes' Python client do: client.py KUBECONFIG POD PORT BYTES. Says a line for each."""

import sys
import threading

from kubernetes import client, config, watch
from kubernetes.stream import portforward, stream

kubeconfig, pod, port, size = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
config.load_kube_config(kubeconfig)
api = client.CoreV1Api()
# It must fit into the socket pair of the client's port forwarding, whose thread otherwise deadlocks with sendall.
block = bytes(range(256)) * 256


def blocks():
    for sent in range(0, size, len(block)):
        yield block[: size - sent]


def watching():
    revision = api.list_namespaced_config_map("default").metadata.resource_version
    name = "seen-by-python"
    watcher = watch.Watch()
    threading.Timer(1, lambda: api.create_namespaced_config_map("default", {"metadata": {"name": name}})).start()
    for event in watcher.stream(api.list_namespaced_config_map, "default", resource_version=revision):
        if event["object"].metadata.name != name:
            continue
        watcher.stop()
        api.delete_namespaced_config_map(name, "default")
        return event["type"]


def executing():
    command = ["sh", "-c", f"sleep 2; head -c {size} | wc -c"]
    session = stream(
        api.connect_get_namespaced_pod_exec, pod, "default", command=command,
        stdin=True, stdout=True, stderr=True, tty=False, _preload_content=False, binary=True,
    )
    for part in blocks():
        session.write_stdin(part)
    session.run_forever()
    return session.read_stdout().decode().strip() if session.returncode == 0 else f"ended with {session.returncode}"


def forwarding():
    """There and back in turns: this client reads nothing while it sends, so that what sends back would wait for ever."""
    forward = portforward(api.connect_get_namespaced_pod_portforward, pod, "default", ports=str(port))
    connection = forward.socket(port)
    for part in blocks():
        connection.sendall(part)
        back = b""
        while len(back) < len(part):
            more = connection.recv(1 << 20)
            if not more:
                return "ended early"
            back += more
        if back != part:
            return "other bytes"
    connection.close()
    return size


def logs():
    lines = api.read_namespaced_pod_log(pod, "default").splitlines()
    return len(lines), lines[-1]


print("watch", watching(), flush=True)
print("exec", executing(), flush=True)
print("forward", forwarding(), flush=True)
print("logs", *logs(), flush=True)
