"""commands.py IMAGE.json [MANIFEST]: writes a script HOST/CONTAINER.sh for each container that a manifest describes.

A script runs its container in the image's root, $image_root, with the image's entry point, user and environment. It expects new
mount and process namespaces, and the directories of the volumes in volumes/. Arguments replace the container's own, as with
`docker run`. HOST/probe gets the URL of a readiness probe. Without a manifest there is one container, with the image's defaults.
"""

import json
import re
import shlex
import sys
from pathlib import Path

import yaml


def write(image, host, name, arguments, environment, mounts):
    """`mounts` are (volume, path, "ro" or "rw")."""
    lines = ["set -eu", 'root=$image_root; mount --bind -o ro "$root" "$root"']
    lines += ['mount -t proc proc "$root/proc"', 'mount -t tmpfs tmp "$root/tmp"', 'mount --rbind /dev "$root/dev"']
    lines += ['mount --bind etc "$root/etc"']
    for volume, path, mode in mounts:
        lines += [f'[ -e volumes/{volume} ] || cp -a "$root{path}" volumes/{volume}']
        lines += [f'mount --bind -o {mode} volumes/{volume} "$root{path}"']
    variables = shlex.join(image["Env"] + [f"{key}={value}" for key, value in environment.items()])
    lines += [f"[ $# -gt 0 ] || set -- {shlex.join(arguments)}"]
    lines += [
        f'exec chroot --userspec={image["User"]} "$root" /usr/bin/env -i -C {image["WorkingDir"]} {variables}'
        f' ${{DDB_PASSWORD+"DDB_PASSWORD=$DDB_PASSWORD"}} {shlex.join(image["Entrypoint"])} "$@"'
    ]
    Path(host).mkdir(exist_ok=True)
    Path(host, name + ".sh").write_text("\n".join(lines) + "\n")


def compose(image, services):
    for name, service in services.items():
        command = service["command"]
        arguments = shlex.split(command) if isinstance(command, str) else command
        mounts = [(volume + ":rw").split(":")[:3] for volume in service["volumes"]]
        write(image, name, "main", arguments, service.get("environment", {}), mounts)


def pod(image, name, workload, config_maps):
    host = f"{name}.{workload['serviceName']}" if "serviceName" in workload else name
    spec = workload["template"]["spec"]
    volumes = {volume["name"]: volume["secret"]["secretName"] for volume in spec["volumes"]}
    volumes |= {claim["metadata"]["name"]: host for claim in workload.get("volumeClaimTemplates", [])}
    for container in spec["containers"]:
        environment = {}
        for source in container["envFrom"]:
            environment |= config_maps[source["configMapRef"]["name"]]
        for variable in container.get("env", []):
            environment[variable["name"]] = {"metadata.name": name}[variable["valueFrom"]["fieldRef"]["fieldPath"]]
        arguments = [re.sub(r"\$\((\w+)\)", lambda match: environment[match[1]], word) for word in container["args"]]
        mounts = [(volumes[m["name"]], m["mountPath"], "ro" if m.get("readOnly") else "rw") for m in container["volumeMounts"]]
        write(image, host, container["name"], arguments, environment, mounts)
        if "readinessProbe" in container:
            Path(host, "probe").write_text("{scheme}://{0}:{port}{path}".format(host, **container["readinessProbe"]["httpGet"]))


def kubernetes(image, objects):
    config_maps = {one["metadata"]["name"]: one["data"] for one in objects if one["kind"] == "ConfigMap"}
    for one in objects:
        # The pod of the backups would need a bucket.
        if one["kind"] in ("StatefulSet", "Deployment") and one["metadata"]["name"] != "ddb-backup":
            for ordinal in range(one["spec"]["replicas"]):
                pod(image, f"{one['metadata']['name']}-{ordinal}", one["spec"], config_maps)


def main(description, manifest=None):
    image = json.loads(Path(description).read_text())["OCIv1"]["config"]
    if manifest is None:
        write(image, "single", "main", image.get("Cmd", []), {}, [("single", path, "rw") for path in image["Volumes"]])
        return
    documents = list(yaml.safe_load_all(Path(manifest).read_text()))
    if "services" in documents[0]:
        compose(image, documents[0]["services"])
    else:
        kubernetes(image, documents)


if __name__ == "__main__":
    main(*sys.argv[1:])
