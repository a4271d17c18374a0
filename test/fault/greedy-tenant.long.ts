/** One tenant fills each shared pool of a server with 1 GB in turn, while another tenant deploys and serves. */
import '../lab/needs-root.ts'
import { afterAll, afterEach, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, statfsSync, writeFileSync } from 'node:fs'
import { output } from '../lab/command.ts'
import { builtExecutable, Lab } from '../lab/lab.ts'
import { MemoryCgroup } from '../lab/memory-cgroup.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SmallDisk } from '../lab/small-disk.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(900_000)

const podLogs = '/var/log/pods'
const cgroup = new MemoryCgroup(2 ** 30)
let lab: Lab
let server: Server
let disk: SmallDisk
let deployments = 0

const as = (tenant: string, args: string[], stdin?: string): Promise<string> =>
  server.kubectl(['--kubeconfig', `${server.directory}/${tenant}`, '-n', tenant, ...args], { stdin })
const create = (tenant: string, ...objects: object[]): Promise<string> =>
  as(tenant, ['create', '--validate=false', '-f', '-'], manifest(...objects))
const untilHealthSays = (text: string): Promise<unknown> =>
  until(`health says ${text}`, async () =>
    (await server.skein(['health', '--all', '--data-dir', server.dataDirectory])).stdout.includes(text),
  )

async function boot(): Promise<void> {
  await server.start()
  writeFileSync(cgroup.processesFile, `${server.pid}`)
  await server.ready()
}

async function deploy(): Promise<void> {
  const name = `web-${deployments++}`
  await as('quiet', ['create', 'deployment', name, '--image=skein.local/busybox:1', '--', 'httpd', '-f', '-h', '/etc'])
  await as('quiet', ['rollout', 'status', '--timeout=2m', `deployment/${name}`])
}

const expectServed = async (): Promise<void> =>
  expect(await as('quiet', ['exec', 'deployment/web-0', '--', 'wget', '-qO-', '127.0.0.1/hosts'])).toContain(
    'localhost',
  )

beforeAll(async () => {
  lab = await Lab.forTest('greedy')
  // As on many single-board computers. Each test file has its own mount namespace.
  mkdirSync(podLogs, { recursive: true })
  await output(['mount', '-t', 'tmpfs', '-o', 'size=40m', 'none', podLogs])
  server = await lab.publicServer('s1', 1, {
    images: ['busybox'],
    // The lab turns eviction off for the executable that it chooses itself.
    executable: builtExecutable,
    flags: ['--audit-log-maxsize', '1'],
    async prepare({ dataDirectory }) {
      disk = await SmallDisk.mount(dataDirectory, 3000, ['-N', '20000'])
    },
  })
  await boot()
  await server.writeKubeconfig()
  await server.kubectl(['create', 'clusterrolebinding', 'alice', '--clusterrole=cluster-admin', '--user=alice'])
  for (const tenant of ['noisy', 'quiet']) {
    await server.kubectl(['create', 'namespace', tenant])
    writeFileSync(`${server.directory}/${tenant}`, await server.ask('kubeconfig', '--user', tenant))
    await server.kubectl(['-n', tenant, 'create', 'rolebinding', 'own', '--clusterrole=edit', `--user=${tenant}`])
  }
  await deploy()
})

afterEach(async () => {
  await deploy()
  await expectServed()
  expect(await as('quiet', ['get', 'pods', '--no-headers'])).not.toMatch(/Error|Evicted|Completed|Pending/)
})

afterAll(async () => {
  await server.powerOff()
  await disk.detach()
  await lab.close()
  await output(['umount', '--lazy', podLogs])
  cgroup.remove()
})

async function fillVolume(name: string, script: string): Promise<void> {
  const volume = claim(name, { resources: { requests: { storage: '10Mi' } } })
  const mounts = [{ name, mountPath: '/data' }]
  await create('noisy', volume, scriptPod(name, `cd /data; ${script}`, { mounts, volumes: [claimed(name)] }))
  await as('noisy', ['wait', '--for=jsonpath={.status.reason}=Evicted', '--timeout=5m', `pod/${name}`])
  await untilHealthSays(`the PVC noisy/${name} has outgrown its size`)
  await deploy()
  await server.kubectl(['-n', 'noisy', 'delete', `pod/${name}`, `pvc/${name}`])
  await until('the space is free', () => {
    const { bavail, blocks, ffree, files } = statfsSync(server.dataDirectory)
    return bavail > blocks / 2 && ffree > files / 2
  })
}

test('disk space', () =>
  fillVolume('videos', 'while :; do dd if=/dev/zero bs=1M count=30 >>all 2>/dev/null; sleep 1; done'))

test('inodes', () =>
  fillVolume('pictures', 'for n in $(seq 0 200 99999); do seq $n $((n + 199)) | xargs touch; sleep 1; done'))

test('container logs', async () => {
  await create('quiet', scriptPod('ticker', 'echo first; while sleep 1; do date; done', { mounts: [] }))
  await create(
    'noisy',
    scriptPod('talker', 'while :; do yes $(printf %0900d 1) | head -c 3000000; sleep 1; done', { mounts: [] }),
  )
  await untilHealthSays('older logs of the pod noisy/talker were deleted')
  const before = await as('quiet', ['logs', 'ticker'])
  await until('the other tenant still logs', async () => (await as('quiet', ['logs', 'ticker'])).length > before.length)
  expect(before).toStartWith('first')
  await as('noisy', ['delete', '--now', 'pod/talker'])
})

test('the audit log', async () => {
  await server.token()
  const url = `/api/v1/namespaces/noisy/configmaps?dryRun=All&x=${'x'.repeat(60_000)}`
  for (let count = 0; count < 130; count++)
    await as('noisy', ['create', '--raw', url, '-f', '-'], '{"metadata":{"name":"a"}}')
  await untilHealthSays('noisy fills the audit log')
  expect(await server.ask('audit', '--user', 'skein:root')).toContain('token-create')
  expect(await server.ask('audit', '--user', 'quiet')).toContain('web-0')
})

const texts = { compressible: () => 'x'.repeat(1e6), random: () => randomBytes(750_000).toString('base64') }

test.each(Object.entries(texts))('the memory for objects, with %s text, and the node restarts', async (kind, text) => {
  // kubectl would spend a second on each object.
  const unix = `${server.directory}/${kind}.sock`
  await using _proxy = Bun.spawn(
    server.host.command(['kubectl', '--kubeconfig', `${server.directory}/noisy`, 'proxy', '-u', unix]),
  )
  await until('kubectl listens', () => existsSync(unix))
  const request = { unix, method: 'POST', headers: { 'content-type': 'application/json' } }
  let refusal = ''
  for (let count = 0; count < 800 && !refusal; count++) {
    const body = JSON.stringify({ metadata: { generateName: 'large-', labels: { kind } }, data: { a: text() } })
    const response = await fetch('http://localhost/api/v1/namespaces/noisy/configmaps', { ...request, body })
    const answer = await response.text()
    if (!response.ok && !response.headers.has('retry-after')) refusal = answer
  }
  expect(refusal).toContain('the namespace noisy has')
  await untilHealthSays('in the namespace noisy')
  await server.kubectl(['--as', 'alice', '-n', 'noisy', 'create', 'quota', 'all', '--hard=configmaps=10'])
  for (const verb of ['cordon', 'uncordon']) await server.kubectl(['--as', 'alice', verb, 's1'])
  await deploy()
  await server.end('SIGKILL')
  await boot()
  await deploy()
  await server.kubectl(['--as', 'alice', '-n', 'noisy', 'delete', 'quota', 'all'])
  await as('noisy', ['delete', '--raw', `/api/v1/namespaces/noisy/configmaps?labelSelector=kind%3D${kind}`])
  expect(cgroup.kills).toBe(0)
})
