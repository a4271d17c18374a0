/** Three nodes, two behind NAT, watched by what `skein monitoring` prints: from a pod behind a NAT, and from outside. */

import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync, mkdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type grafanaDashboard, grafanaDashboardNames } from '../../agent/feature/operations/monitoring/grafana.ts'
import rules from '../../agent/feature/operations/monitoring/rules.yaml'
import { scrapeTargets } from '../../agent/feature/operations/monitoring/scrape.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { shimLibrary } from '../../mesh/hypercore-store/test/shim.ts'
import { cgroupDirectory } from '../lab/cgroups.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { output } from '../lab/command.ts'
import { claimed, folderClaim, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SmallDisk } from '../lab/small-disk.ts'
import { untilEqual } from '../lab/until.ts'
import { WrongClock } from '../lab/wrong-clock.ts'
import { writeProgramImage } from '../operators/images.ts'
import { sizedClaim } from '../storage/copied-volumes.ts'
import { hurried, Prometheus, prometheusProgram } from './prometheus.ts'

const patienceMs = 180_000
setDefaultTimeout(5 * patienceMs)
const nodes = ['s1', 's2', 's3']
const allRules: { alert?: string; record?: string }[] = rules.groups.flatMap((group: { rules: [] }) => group.rules)

let cluster: ClusterOfThree
let [s1, s2, s3] = [] as unknown as [Server, Server, Server]
let [inside, outside, archive] = [] as unknown as [Prometheus, Prometheus, Prometheus]
const mounted: string[] = []

/** How slow and how full the disk of this machine is must fire no alert. */
async function prepare({ name, dataDirectory }: Server): Promise<void> {
  mkdirSync(dataDirectory)
  await output(['mount', '-t', 'tmpfs', '-o', 'size=4g,mode=700', 'tmpfs', dataDirectory])
  mounted.push(dataDirectory)
  if (name !== 's2') return
  const images = join(dataDirectory, 'images')
  mkdirSync(images, { mode: 0o700 })
  writeProgramImage(images, { name: 'skein.local/prometheus:1', program: prometheusProgram(), hasLibc: true })
}

const apply = (stdin: string) => s1.kubectl(['apply', '-f', '-'], { stdin })

async function startInside(): Promise<Prometheus> {
  await s1.kubectl(['create', 'namespace', 'monitoring'])
  await apply(hurried(await s1.ask('monitoring', '--remote-write', 'http://51.10.0.1:9091/api/v1/write')))
  const container = {
    name: 'main',
    image: 'skein.local/prometheus:1',
    args: ['--config.file=/files/prometheus.yml', '--storage.tsdb.path=/data'],
    volumeMounts: ['files', 'data'].map((name) => ({ name, mountPath: `/${name}` })),
  }
  const volumes = [
    { name: 'files', configMap: { name: 'skein-monitoring' } },
    { name: 'data', emptyDir: {} },
  ]
  const spec = { nodeName: 's2', serviceAccountName: 'skein-monitoring', containers: [container], volumes }
  await apply(manifest({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'main', namespace: 'monitoring' }, spec }))
  const pod = ['-n', 'monitoring', 'pod/main']
  await s1.kubectl(['wait', ...pod, '--for=condition=Ready', '--timeout=170s'])
  return new Prometheus(s2.host, `${await s1.kubectl(['get', ...pod, '-o', 'jsonpath={.status.podIP}'])}:9090`)
}

async function startOutside(): Promise<Prometheus> {
  const directory = join(s1.directory, 'outside')
  const flags = ['--server', 'https://127.0.0.1:6443', '--credentials', directory, '-n', 'default']
  await apply(await s1.ask('monitoring', ...flags))
  await s1.kubectl(['wait', 'secret/skein-monitoring', '--for=jsonpath={.data.token}', '--timeout=100s'])
  const { data } = JSON.parse(await s1.kubectl(['get', 'secret/skein-monitoring', '-o', 'json']))
  return new Prometheus(s1.host, '127.0.0.1:9090').start(directory, {
    token: atob(data.token),
    'ca.crt': atob(data['ca.crt']),
    'prometheus.yml': hurried(await s1.ask('monitoring', 'scrape', ...flags)),
    'skein-rules.yaml': hurried(await s1.ask('monitoring', 'rules')),
  })
}

/** With cgroups of version 1, newer kernels count on a disk only once some cgroup has a limit for it. */
async function mountCountedDisk(): Promise<void> {
  const directory = join(s3.directory, 'disk')
  await SmallDisk.mount(directory, 16)
  mounted.push(directory)
  const limit = join(cgroupDirectory('blkio', s3.host.name), 'blkio.throttle.write_iops_device')
  if (existsSync(limit)) writeFileSync(limit, `${(await output(['mountpoint', '-d', directory])).trim()} 1000000`)
}

/** Something of all that is counted: a limit, a claim, a probe, a disk, a service, a name, and an API that is not there. */
function workload(): string {
  const script = 'while :; do dd if=/dev/zero of=/disk/a bs=4k count=1 conv=fsync; nslookup till; sleep 5; done'
  const pod = scriptPod('till', `httpd -p 80; ${script}`, {
    mounts: ['data', 'disk'].map((name) => ({ name, mountPath: `/${name}` })),
    volumes: [
      claimed('data'),
      { name: 'disk', hostPath: { path: join(s3.directory, 'disk'), type: 'DirectoryOrCreate' } },
    ],
    nodeSelector: { 'kubernetes.io/hostname': 's3' },
  })
  const selector = { app: 'till' }
  pod.metadata!.labels = selector
  Object.assign(pod.spec!.containers[0]!, {
    resources: { limits: { cpu: '200m' } },
    readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 3 },
  })
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'till' },
    spec: { selector, ports: [{ port: 80 }] },
  }
  const missing = { group: 'missing.example', version: 'v1', service: { namespace: 'default', name: 'missing' } }
  return manifest(folderClaim('data'), pod, service, {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: 'v1.missing.example' },
    spec: { ...missing, groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true },
  })
}

beforeAll(async () => {
  cluster = await ClusterOfThree.open('scraped', { images: ['busybox'], prepare })
  ;[s1, s2, s3] = cluster.servers as [Server, Server, Server]
  archive = new Prometheus(s1.host, '51.10.0.1:9091').start(join(s1.directory, 'archive'), { 'prometheus.yml': '' })
  ;[inside, outside] = await Promise.all([startInside(), startOutside()])
  await mountCountedDisk()
  await apply(workload())
  await s1.ask('backup', 'take')
})

afterAll(async () => {
  await Promise.all([outside?.stop(), archive?.stop()])
  for (const server of cluster?.servers ?? []) {
    await server.end('SIGTERM')
    await server.uninstall()
  }
  for (const directory of mounted) await output(['umount', '--lazy', directory])
  await cluster?.close()
})

const allAnswered = (prometheus: Prometheus, queries: string[]) =>
  untilEqual('queries without an answer', () => prometheus.unanswered(queries), [], patienceMs)

test('all pages of all nodes are found and read, from within and from outside', async () => {
  const whole = nodes.map((node) => `sum(up{instance="${node}"}) == ${scrapeTargets.length}`)
  await allAnswered(inside, whole)
  await allAnswered(outside, whole)
  await outside.stop()
})

test('each metric that kube-prometheus reads has a series with its labels, or its reason in the manual', async () => {
  const manual = readFileSync(join(import.meta.dir, '../../docs/reference/kubernetes-metrics.md'), 'utf8').split(
    '## Missing metrics',
  )[1]!
  const reasons = [...manual.matchAll(/^\| `(\w+)\*?`(?: of `([-\w]+)`)?/gm)]
  const lines = readFileSync(join(import.meta.dir, 'kube-prometheus.txt'), 'utf8')
    .trim()
    .split('\n')
  const wanted = lines
    .filter((line) => !line.startsWith('#'))
    .flatMap((line) => {
      const [[name], jobs, [path], labels] = line.split(' | ').map((column) => column.split(',')) as [
        [string],
        string[],
        [string],
        string[],
      ]
      const selected = labels
        .filter((label) => label !== '-')
        .map((label) => `,${label}!=""`)
        .join('')
      return jobs.map((job) => ({
        query: `${name}{job=~"${job.replace('$job', '.+')}"${job === 'kubelet' ? `,metrics_path="${path}"` : ''}${selected}}`,
        hasReason: reasons.some(([, prefix, of = job]) => name.startsWith(prefix!) && of === job),
      }))
    })
  const [excused, served] = [true, false].map((is) => wanted.flatMap((one) => (one.hasReason === is ? one.query : [])))
  await allAnswered(inside, [...served!, 'apiserver_request_total{verb="POST",resource="pods"}'])
  expect(await inside.unanswered(excused!)).toEqual(excused!)
  console.log(`of ${wanted.length} metrics by job, ${served!.length} have a series and ${excused!.length} a reason`)
})

test('every query of every board is answered', async () => {
  await s1.kubectl(['create', 'ingress', 'till', '--rule=till.test/*=till:80'])
  const queries: string[] = []
  for (const name of grafanaDashboardNames) {
    const board: ReturnType<typeof grafanaDashboard> = JSON.parse(await s1.ask('monitoring', 'dashboard', name))
    for (const { query } of board.templating.list.slice(1))
      queries.push(query.replace(/.*\((\w+), (\w+)\)/, '$1{$2!=""}'))
    for (const { targets } of board.panels)
      queries.push(targets[0]!.expr.replaceAll('$__rate_interval', '1m').replace(/\$\w+/g, '.*'))
  }
  await allAnswered(inside, queries)
  console.log(`${queries.length} queries`)
})

test('a receiver gets what is kept long, and nothing else', async () => {
  const kept = [...allRules.flatMap(({ record }) => record ?? []), 'up'].sort()
  const names = () => archive.values('{cluster="skein",__name__!="ALERTS"}', '__name__')
  await untilEqual('what is kept', names, kept, patienceMs)
})

const fired = new Set<string>()

/** These and no others. */
async function firing(...alerts: string[]): Promise<void> {
  const now = () => inside.values('ALERTS{alertstate="firing"}', 'alertname')
  await untilEqual('alerts', now, alerts.map((name) => `Skein${name}`).sort(), patienceMs)
  for (const name of alerts) fired.add(`Skein${name}`)
}

const toldBy = (alert: string) => inside.values(`ALERTS{alertstate="firing",alertname="Skein${alert}"}`, 'instance')

async function restart(server: Server, env: Record<string, string>, flags: string[] = []): Promise<void> {
  await server.end('SIGTERM')
  server.env = env
  await server.start(flags)
  await server.ready()
}

test('no alert fires while all is well', () => firing())

test('an Ingress whose requests fail', async () => {
  // BusyBox answers this method with 501, but only for the path of a file.
  const request = ['curl', '-s', '--noproxy', '*', '-X', 'PATCH', '-H', 'host: till.test', 'http://51.10.0.1/order']
  const timer = setInterval(() => void s1.host.run(request), 1000)
  await firing('IngressErrors').finally(() => clearInterval(timer))
  await s1.kubectl(['delete', 'ingress/till'])
  await firing()
})

test('a disk that fills', async () => {
  const { blocks, bfree, bsize } = statfsSync(s3.dataDirectory)
  const resize = (size: string) => output(['mount', '-o', `remount,size=${size}`, s3.dataDirectory])
  await resize(`${Math.round(((blocks - bfree) * bsize) / 0.75)}`)
  await firing('DiskFilling')
  expect(await toldBy('DiskFilling')).toEqual(['s3'])
  await resize('4g')
  await firing()
})

test('a firewall that drops what pods send to each other', async () => {
  const chain = 'type filter hook forward priority 0; ip saddr 10.42.0.0/16 tcp dport 28460 drop;'
  await s3.host.output(['nft', `table ip strict { chain forwarded { ${chain} }; }`])
  await untilEqual('who tells', async () => (await toldBy('HealthCheckFailing')).includes('s3'), true, patienceMs)
  fired.add('SkeinHealthCheckFailing')
  await s3.host.output(['nft', 'delete table ip strict'])
  await firing()
})

test('a replicated volume that has no neighbour for its copy, fills, and loses its image', async () => {
  const pod = scriptPod('orders', 'dd if=/dev/urandom of=/data/all bs=1M count=61 conv=fsync; sleep 3600', {
    mounts: [{ name: 'orders', mountPath: '/data' }],
    volumes: [claimed('orders')],
    nodeSelector: { 'kubernetes.io/hostname': 's3' },
    terminationGracePeriodSeconds: 1,
  })
  await apply(manifest(sizedClaim('orders', '64Mi'), pod))
  await firing('VolumeDegraded', 'VolumeFilling')
  await s3.powerOff()
  rmSync(dataDirectoryAt(s3.dataDirectory).volumeImages, { recursive: true })
  await s3.up()
  await firing('VolumeDegraded', 'VolumeUnavailable')
  await s1.kubectl(['delete', 'pod/orders', 'pvc/orders'])
  await firing()
})

test('a slow disk', async () => {
  await restart(s3, { LD_PRELOAD: await shimLibrary(), SHIM_DIRECTORY: s3.dataDirectory, SHIM_SLOW_SYNC_MS: '20' })
  await firing('DiskSlow')
  expect(await toldBy('DiskSlow')).toEqual(['s3'])
})

test('a certificate near its end', async () => {
  await restart(s3, {}, ['--certificate-lifetime', '10d'])
  await firing('CertificateExpiring')
  expect(await toldBy('CertificateExpiring')).toEqual(['s3'])
})

test('a wrong clock', async () => {
  const clock = new WrongClock(s3.directory)
  await clock.set('-30')
  await restart(s3, clock.env)
  await firing('ClockSkew')
  expect(await toldBy('ClockSkew')).toEqual(['s3'])
  await clock.set('+0')
  await firing()
})

test('two sites that cannot reach each other', async () => {
  const rule = 'table ip apart { chain in { type filter hook input priority -10; ip saddr 51.10.0.2 drop; }; }'
  await s3.host.output(['nft', rule])
  await firing('LinkRelayed')
  expect(await toldBy('LinkRelayed')).not.toContain('s1')
})

test('a voter that is gone; then the majority, and with it the snapshots; then all', async () => {
  await s1.ask('backup', 'schedule', '--every', '15s')
  await s3.end('SIGKILL')
  await firing('VotersMissing', 'NodeUnreachable')
  await s1.end('SIGKILL')
  await firing('VotersMissing', 'NodeUnreachable', 'NoLeader', 'SnapshotTooOld')
  await s2.end('SIGKILL')
  await firing('NotScraped')
  // These need a LAN with a pool. monitoring.test.ts evaluates them.
  for (const name of ['SkeinAddressDown', 'SkeinAddressMoving']) fired.add(name)
  expect([...fired].sort()).toEqual(allRules.flatMap(({ alert }) => alert ?? []).sort())
})
