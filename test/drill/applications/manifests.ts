/** Each application serves `/cgi-bin/ledger?ID`, which stores the ID durably. Without an ID, it lists all IDs. */
import { existsSync } from 'node:fs'
import { pushPeriodMs } from '../../lab/connections/manifests.ts'
import { claim } from '../../lab/script-pod.ts'
import { postgresShell } from '../../storage/databases.ts'
import type { Machine } from '../world/machine.ts'
import { image } from '../world/services.ts'

export const composePort = 8090
export const controlPort = 8091
export const connectionsHost = 'connections.test'
export const connectionsNodePort = 30081
const connectionsPort = 8081

/**
 * Serves one connection of test/lab/connections/client.py, whose requests have seven bytes. Its greeting names the container.
 * `/peer` returns the greeting over plain HTTP.
 */
const webSocketScript = String.raw`#!/bin/sh
read -r method path rest
while read -r line && [ $(expr length "$line") -gt 1 ]; do :; done
[ "$path" != /peer ] || exec printf 'HTTP/1.0 200 OK\r\n\r\n%s' $PEER
printf 'HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
printf 'Sec-WebSocket-Accept: ICX+Yqv66kxgM0FcWaLWlFLwTAI=\r\n\r\n'
frame="\\201\\$(printf %03o $(expr length $PEER))$PEER"
while printf "$frame"; do
  if [ "$path" = /listen ]; then read -r -t ${pushPeriodMs / 1000} line; else read -r -n 7 line || exit; fi
done`

const engines = {
  file: {
    start: 'touch /data/ledger; sync /data',
    // A write that a full disk has cut short must not run into the next.
    append: `printf '\\n%s\\n' $QUERY_STRING >>/data/ledger && sync /data/ledger`,
    list: 'cat /data/ledger',
    wait: `trap exit TERM; sleep 1000000 & wait`,
  },
  postgres: {
    start: `${postgresShell()}INITDB=--wal-segsize=1; serve -c shared_buffers=8MB
      psql -qc 'create table if not exists ledger(id text primary key)'`,
    append: `psql -qc "insert into ledger values ('$QUERY_STRING')"`,
    list: `pg_amcheck --install-missing --heapallindexed -t ledger && psql -Atc 'table ledger'`,
    wait: `trap 'pg_ctl stop -s -m fast; exit' TERM
      while grep -qs postgres /proc/$(head -1 $PGDATA/postmaster.pid)/cmdline; do sleep 5 & wait; done`,
  },
}

export type Engine = keyof typeof engines

function scriptOf(engine: Engine): string {
  const { start, append, list, wait } = engines[engine]
  return `set -e
${start}
mkdir -p /tmp/www/cgi-bin
cat >/tmp/www/cgi-bin/ledger <<'END'
#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
if [ -n "$QUERY_STRING" ]; then ${append} && echo ok,$QUERY_STRING,$WRITER,$NODE
else ${list} && printf '\\nend\\n'; fi
END
chmod +x /tmp/www/cgi-bin/ledger
WRITER=$(cat /proc/sys/kernel/random/uuid) httpd -p 8080 -h /tmp/www
cat >/tmp/web-socket <<'END'
${webSocketScript}
END
chmod +x /tmp/web-socket
PEER=$(cat /proc/sys/kernel/random/uuid)@$NODE nc -ll -p ${connectionsPort} -e /tmp/web-socket &
${wait}`
}

/** A PVC, StatefulSet, Service and Ingress of this name. The pod prefers the machine, but may move. */
export function ledgerObjects(
  name: string,
  engine: Engine,
  storageClassName: string | undefined,
  machine: Machine,
): object[] {
  const [metadata, labels, isEdge] = [{ name }, { app: name }, machine.role === 'edge']
  const programs = engine === 'postgres' ? ['usr', 'lib', 'lib64'].filter((name) => existsSync(`/${name}`)) : []
  const container = {
    name: 'main',
    image,
    command: ['sh', '-c', scriptOf(engine)],
    env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
    envFrom: isEdge ? [] : [{ secretRef: { name: 'marker' } }],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 3, timeoutSeconds: 10 },
    volumeMounts: ['data', ...programs].map((name) => ({ name, mountPath: `/${name}`, readOnly: name !== 'data' })),
  }
  const preference = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [machine.name] }] }
  const spec = {
    containers: [container],
    securityContext: { runAsUser: 65534 },
    tolerations: isEdge ? [{ key: 'skein.local/edge', operator: 'Exists' }] : [],
    affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } },
    volumes: [
      { name: 'data', persistentVolumeClaim: { claimName: name } },
      ...programs.map((name) => ({ name, hostPath: { path: `/${name}` } })),
    ],
  }
  const template = { metadata: { labels, annotations: { 'skein.local/backup-freeze': '1m' } }, spec }
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 8080 } } } }]
  return [
    claim(name, { storageClassName, resources: { requests: { storage: '200Mi' } } }),
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec: { selector: { matchLabels: labels }, template } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 8080 }] } },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata,
      spec: { rules: [{ host: `${name}.test`, http: { paths } }] },
    },
  ]
}

/** A NodePort Service and an Ingress for the WebSockets of this ledger's pod. */
export function connectionObjects(ledger: string): object[] {
  const metadata = { name: 'connections' }
  const ports = [{ port: connectionsPort, nodePort: connectionsNodePort }]
  const backend = { service: { ...metadata, port: { number: connectionsPort } } }
  const rules = [{ host: connectionsHost, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }]
  return [
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { type: 'NodePort', selector: { app: ledger }, ports } },
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec: { rules } },
  ]
}

/** The ledger as on a single server. It has no PVC, so steps that convert, restore or drain volumes leave it alone. */
export function controlWorkload(name: string, machine: Machine): object {
  const labels = { app: name }
  const container = {
    name: 'main',
    image,
    command: ['sh', '-c', scriptOf('file')],
    ports: [{ containerPort: 8080, hostPort: controlPort }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  }
  const spec = {
    containers: [container],
    nodeSelector: { 'kubernetes.io/hostname': machine.name },
    volumes: [
      { name: 'data', hostPath: { path: `${machine.dataDirectory}/drill-control`, type: 'DirectoryOrCreate' } },
    ],
  }
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  }
}

/** Writes to a ledger every minute, and passes the acknowledgement on to the recorder. */
export function cronJob(ledger: string, recorder: string): object {
  const script = `reply=$(timeout 20 wget -qO- http://${ledger}:8080/cgi-bin/ledger?$HOSTNAME) && timeout 20 wget -qO- ${recorder}/?$reply`
  const containers = [{ name: 'main', image, imagePullPolicy: 'Always', command: ['sh', '-c', script] }]
  const job = { backoffLimit: 0, activeDeadlineSeconds: 55, template: { spec: { restartPolicy: 'Never', containers } } }
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'cron' },
    spec: { schedule: '* * * * *', jobTemplate: { spec: job } },
  }
}

export const composeFile: string = JSON.stringify({
  name: 'project',
  services: {
    ledger: {
      image,
      restart: 'always',
      command: ['sh', '-c', scriptOf('file').replaceAll('$', () => '$$')],
      ports: [`${composePort}:8080`],
      volumes: ['data:/data'],
    },
  },
  volumes: { data: {} },
})
