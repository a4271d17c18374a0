/** CloudNativePG's release manifest on three nodes, with this machine's PostgreSQL from Debian. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../fixtures/images/packages.ts'
import { busyboxRoot, path, write } from '../fixtures/images/root.ts'
import { debianLibraries } from '../lab/debian-libraries.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { copyInto, writeImage } from './images.ts'
import { addOns } from './programs.ts'

const operator = 'github.com/cloudnative-pg/cloudnative-pg'
const major = readdirSync('/usr/lib/postgresql')[0]
const imageName = `skein.local/postgresql:${major}`

let lab: Lab
const servers: Server[] = []
/** The node that kubectl uses. */
let server: Server
let release: string

async function writePostgresImage(images: string): Promise<void> {
  const home = `/usr/lib/postgresql/${major}`
  const programs = [
    ...readdirSync(`${home}/bin`).map((name) => `${home}/bin/${name}`),
    ...['dict_snowball', 'libpqwalreceiver', 'plpgsql'].map((name) => `${home}/lib/${name}.so`),
  ]
  const libraries = await debianLibraries(programs)
  const files = [...programs, ...libraries, '/usr/share/postgresql', '/usr/share/zoneinfo']
  writeImage(
    images,
    { name: imageName, config: { User: '26', Env: [`PATH=${home}/bin:${path}`] } },
    (root, scratch) => {
      run(['cp', '-a', `${busyboxRoot(scratch)}/.`, root])
      copyInto(root, Object.fromEntries(files.map((file) => [file, file])))
      write(root, { 'etc/passwd': 'postgres:x:26:26::/var/lib/postgresql:/bin/sh\n' })
    },
  )
}

function writeOperatorImage(images: string, version: string, program: string): void {
  const file = `operator/manager_${process.arch === 'arm64' ? 'arm64' : 'amd64'}`
  writeImage(images, { name: `ghcr.io/cloudnative-pg/cloudnative-pg:${version}`, config: {} }, (root) => {
    copyInto(root, { [file]: program })
    symlinkSync(file, join(root, 'manager'))
  })
}

beforeAll(async () => {
  const source = await addOns.moduleFolder(operator)
  const version = source.split('@v').at(-1)!
  const program = await addOns.builtProgram(`${operator}/cmd/manager`)
  // The lab has no registry, and an unoptimised build needs more CPU time.
  release = readFileSync(join(source, `releases/cnpg-${version}.yaml`), 'utf8')
    .replace('imagePullPolicy: Always', 'imagePullPolicy: IfNotPresent')
    .replace(/(limits:\n +cpu:) 100m/, '$1 1000m')

  lab = await Lab.forTest('cnpg')
  await lab.rendezvous('meet', 10, 49737)
  const flags = ['--rendezvous', '51.10.0.10:49737', '--dht', 'none']
  for (const number of [1, 2, 3]) {
    const added = await lab.publicServer(`s${number}`, number, { flags, images: [] })
    await writePostgresImage(join(added.dataDirectory, 'images'))
    writeOperatorImage(join(added.dataDirectory, 'images'), version, program)
    servers.push(added)
  }
  server = servers[0]!
  await server.up()
  await server.pack(servers.slice(1))
  await Promise.all(servers.slice(1).map((other) => other.up()))
  await until('three voters', async () => (await server.status())?.quorum?.voters.length === 3)
}, 3 * 3600_000)
afterAll(() => lab?.close(), 300_000)

const kubectl = (...args: string[]) => server.kubectl(args, { timeoutMs: 700_000 })
const field = (object: string, name: string) => kubectl('get', object, '-o', `jsonpath={.${name}}`)
const primary = () => field('cluster/db', 'status.currentPrimary')
const instances = ['db-1', 'db-2', 'db-3']
const query = (pod: string, sql: string) => kubectl('exec', pod, '-c', 'postgres', '--', 'psql', 'app', '-Atc', sql)

/** Like `until`, for a request that fails while a node or a database is down. */
const eventually = (what: string, holds: () => Promise<boolean>) =>
  until(
    what,
    () =>
      Bun.sleep(1000)
        .then(holds)
        .catch(() => false),
    600_000,
  )

async function healthy(): Promise<void> {
  const standbys = "select count(*) from pg_stat_replication where sync_state = 'quorum'"
  await eventually('two standbys replicate', async () => (await query(await primary(), standbys)) === '2\n')
  await kubectl('wait', 'cluster/db', '--for=condition=Ready', '--timeout=600s')
}

/** Inserts numbers through the Service of the primary, and prints each one whose commit was acknowledged. */
async function startWriter(nodeName: string): Promise<void> {
  const script = `until psql "$uri" -qc 'create table if not exists numbers (n int primary key)'; do sleep 1; done
    while usleep 200000; do n=$((n + 1)); timeout 10 psql "$uri" -qc "insert into numbers values ($n)" && echo $n; done`
  const containers = [
    { name: 'main', image: imageName, command: ['sh', '-c', script], envFrom: [{ secretRef: { name: 'db-app' } }] },
  ]
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'writer' }, spec: { nodeName, containers } }
  await server.kubectl(['apply', '-f', '-'], { stdin: JSON.stringify(pod) })
  await kubectl('wait', 'pod/writer', '--for=condition=Ready', '--timeout=200s')
}

const committed = async () => (await kubectl('logs', 'writer')).split('\n').filter((line) => /^\d+$/.test(line))

async function moreCommits(): Promise<void> {
  const { length } = await committed()
  await eventually('the writer commits', async () => (await committed()).length >= length + 20)
}

test('CloudNativePG fails over when the node of the primary loses power, and keeps every committed row', async () => {
  await server.kubectl(['apply', '--server-side', '-f', '-'], { stdin: release })
  // Only a running operator promotes a standby, so a second replica waits on another node.
  await kubectl('scale', '-n', 'cnpg-system', 'deployment/cnpg-controller-manager', '--replicas=2')
  await kubectl('rollout', 'status', '-n', 'cnpg-system', 'deployment', '--timeout=200s')
  const spec = {
    instances: instances.length,
    imageName,
    storage: { size: '1Gi' },
    affinity: { podAntiAffinityType: 'required' },
    postgresql: { synchronous: { method: 'any', number: 1 } },
  }
  const cluster = { apiVersion: 'postgresql.cnpg.io/v1', kind: 'Cluster', metadata: { name: 'db' }, spec }
  await server.kubectl(['apply', '-f', '-'], { stdin: JSON.stringify(cluster) })
  await kubectl('wait', 'cluster/db', '--for=condition=Ready', '--timeout=600s')
  await healthy()

  const oldPrimary = await primary()
  const nodeName = await field(`pod/${oldPrimary}`, 'spec.nodeName')
  const failing = servers.find(({ name }) => name === nodeName)!
  server = servers.find((other) => other !== failing)!
  await startWriter(server.name)
  await moreCommits()

  const begin = performance.now()
  await failing.powerOff()
  await eventually('a standby is promoted', async () => (await primary()) !== oldPrimary)
  console.log(`from the power cut to a new primary: ${((performance.now() - begin) / 1000).toFixed(1)} s`)
  await moreCommits()

  await failing.up()
  await healthy()
  const numbers = await committed()
  for (const pod of instances) {
    const stored = async () => (await query(pod, 'select n from numbers')).split('\n')
    await eventually(`${pod} has caught up`, async () => (await stored()).includes(numbers.at(-1)!))
    expect(await stored()).toEqual(expect.arrayContaining(numbers))
  }
  console.log(`${numbers.length} committed rows are on all instances`)
}, 2400_000)
