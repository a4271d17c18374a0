/** The scenes of mirrored.long.ts, in their order. Each returns its figures. */
import { strict as assert } from 'node:assert'
import { join } from 'node:path'
import { build } from '../conformance/programs.ts'
import { serveImages } from '../conformance/registry.ts'
import { runTests } from '../conformance/run.ts'
import { create, hasCopyOf, sizedClaim, storageClass } from './copied-volumes.ts'
import { countingScript, databaseSet, postgresShell } from './databases.ts'
import { emptyTrash, externalTests, writeTestDriver } from './external-tests.ts'
import type { MirrorCluster } from './mirror-cluster.ts'

const dataOn = `$(grep -m1 "^/dev/drbd.*subvol=/ " /proc/mounts | cut -d" " -f2)/data`
export const secondsSince = (startMs: number): number => Math.round((Date.now() - startMs) / 1000)

/** From the machine's own files, which works without its agent and its network. */
export async function logOn(cluster: MirrorCluster, node: string): Promise<string> {
  return (await cluster.machines[node]!.run('cat /root/db.log')).stdout
}

export const lastCommitIn = (log: string): number => Number([...log.matchAll(/committed (\d+)/g)].at(-1)?.[1] ?? 0)

const podFields = ({ server }: MirrorCluster, fields: string): Promise<string> =>
  server.kubectl(['get', 'pods', '-l', 'app=db', '-o', `jsonpath={range .items[*]}${fields}{end}`])

/** Follows the pod's log into a file that outlasts the pod. Returns the log once the pod has committed. */
export async function untilStarted(cluster: MirrorCluster, node: string): Promise<string> {
  const uid = await podFields(cluster, '{.metadata.uid}')
  const log = `$(find /var/lib/skein /var/log -xdev -name containerd -prune -o -path '*${uid}/main/*.log' -print | sort | tail -1)`
  await cluster.machines[node]!.output(`ln -fT ${log} /root/db.log`)
  await untilCommits(cluster, node)
  return logOn(cluster, node)
}

export async function untilCommits(cluster: MirrorCluster, node: string): Promise<void> {
  const before = lastCommitIn(await logOn(cluster, node))
  await cluster.until(`${node} commits`, async () => lastCommitIn(await logOn(cluster, node)) > before + 1)
}

export function untilRunning(cluster: MirrorCluster, node: string): Promise<void> {
  const place = () => podFields(cluster, '{.spec.nodeName} {.status.phase}')
  return cluster.until(`the pod runs on ${node}`, async () => (await place()) === `${node} Running`)
}

/** Waits for the pod on `node`. Returns the highest number that both databases had there. */
async function untilMoved(
  cluster: MirrorCluster,
  node: string,
  startMs: number,
): Promise<{ found: number; times: string }> {
  await cluster.until(`${node} is the primary`, async () => (await cluster.stateOf('db')).primary === node)
  const promoted = secondsSince(startMs)
  await untilRunning(cluster, node)
  const times = `new primary after ${promoted} s, pod running after ${secondsSince(startMs)} s`
  const found = /found (\d+) (\d+)/.exec(await untilStarted(cluster, node))!
  return { found: Math.min(Number(found[1]), Number(found[2])), times }
}

/** The StatefulSet `db`, which counts on the PVC `db`. */
export async function countingDatabase(cluster: MirrorCluster): Promise<object> {
  for (const machine of Object.values(cluster.machines)) await machine.output('ln -f /opt/postgres.tar /usr/')
  const script = `export PGUSER=postgres; [ -e /data/pg ] || { tar -xf /usr/postgres.tar -C /data; sync; }
${countingScript.replace('usleep 200000', 'sleep 2').replace('\nserve\n', '\nserve -c recovery_init_sync_method=syncfs\n')}`
  return databaseSet('db', script)
}

export async function provision(cluster: MirrorCluster): Promise<string> {
  const withCopy = storageClass('with-copy', { mode: 'mirrored', copies: '1' })
  await create(cluster.server, withCopy, sizedClaim('db', '256Mi', 'with-copy'), await countingDatabase(cluster))
  const { primary } = await cluster.untilCurrent('db')
  // A cordoned node gets no copy.
  await cluster.server.kubectl(['uncordon', 's1'])
  await cluster.until('s1 has a copy', async () => hasCopyOf(cluster.server, 'pg'))
  await cluster.server.kubectl(['cordon', 's1'])
  await untilRunning(cluster, primary)
  await untilStarted(cluster, primary)
  return cluster.server.ask('volumes', 'describe', 'default/db')
}

export async function killAgent(cluster: MirrorCluster): Promise<string> {
  const { primary, peer } = await cluster.untilCurrent('db')
  // Both, because an emulated agent starts so slowly that its node would be declared dead.
  for (const node of [primary, peer]) await cluster.killAgent(node)
  await untilCommits(cluster, primary)
  assert.match(await cluster.machines[primary]!.output('cat /proc/drbd'), /UpToDate\/UpToDate/)
  for (const node of [primary, peer]) await cluster.startAgent(node)
  const describe = () => cluster.server.ask('volumes', 'describe', 'default/db')
  await cluster.until('both agents report', async () => !(await describe()).includes('does not respond'))
  await untilCommits(cluster, primary)
  return 'the pod went on committing'
}

export async function drain(cluster: MirrorCluster): Promise<string> {
  const { primary, peer } = await cluster.untilCurrent('db')
  const startMs = Date.now()
  await cluster.server.kubectl(['drain', primary], { timeoutMs: 600_000 })
  const { found, times } = await untilMoved(cluster, peer, startMs)
  assert(found >= lastCommitIn(await logOn(cluster, primary)))
  await cluster.server.kubectl(['uncordon', primary])
  return times
}

export async function pullCable(cluster: MirrorCluster): Promise<string> {
  const { primary, peer } = await cluster.untilCurrent('db')
  await cluster.setCable(primary, 'pulled')
  const { found, times } = await untilMoved(cluster, peer, Date.now())
  await cluster.setCable(primary, 'plugged')
  assert.equal((await cluster.untilCurrent('db')).primary, peer)
  const acknowledged = lastCommitIn(await logOn(cluster, primary))
  assert(
    acknowledged > 0 && found >= acknowledged,
    `the old primary acknowledged ${acknowledged}, the new one found ${found}`,
  )
  return times
}

export async function killPrimary(cluster: MirrorCluster): Promise<string> {
  const { primary, peer } = await cluster.untilCurrent('db')
  const acknowledged = lastCommitIn(await logOn(cluster, primary))
  await cluster.machines[primary]!.powerOff()
  const { found, times } = await untilMoved(cluster, peer, Date.now())
  assert(acknowledged > 0 && found >= acknowledged)
  await cluster.powerOn(primary)
  await cluster.untilCurrent('db')
  return times
}

/** Outside a pod, in alternating rounds on the volume and in a folder of the same machine. */
export async function pgbench(cluster: MirrorCluster, rounds = 3): Promise<string> {
  await cluster.server.kubectl(['delete', 'statefulset', 'db', '--cascade=foreground'], { timeoutMs: 600_000 })
  const machine = cluster.machines[(await cluster.untilCurrent('db')).primary]!
  const results = { folder: [] as string[], mirrored: [] as string[] }
  const writtenBytes = async () => 512 * Number(await machine.output("sync; awk '{print $7}' /sys/block/vda/stat"))
  const asNobody = (name: string, script: string) =>
    machine.output(`cd /; PGUSER=postgres setpriv --reuid 65534 --regid 65534 --clear-groups sh -e <<'END'
${postgresShell(`/srv/${name}`, `/tmp/${name}`)}${script}
END`)
  await machine.output(`set -e; mkdir -m 777 /{srv,tmp}/{folder,mirrored}; mount --bind ${dataOn} /srv/mirrored
tar -xf /opt/postgres.tar -C /srv/folder`)
  for (const name of Object.keys(results)) await asNobody(name, 'serve; pgbench -iq -I dtGvp -s 2; psql -qc checkpoint')
  for (let round = 0; round < rounds; round++)
    for (const [name, list] of Object.entries(results)) {
      const before = await writtenBytes()
      const report = await asNobody(name, 'pgbench -n -c 8 -T 15; psql -qc checkpoint')
      const bytesEach = ((await writtenBytes()) - before) / Number(/actually processed: (\d+)/.exec(report)![1])
      list.push(`${/tps = (\d+\.\d)/.exec(report)![1]} commits/s, ${(bytesEach / 1000).toFixed(1)} kB/commit`)
    }
  for (const name of Object.keys(results)) await asNobody(name, 'pg_ctl stop -s -m immediate')
  await machine.output('umount /srv/mirrored')
  return JSON.stringify(results)
}

const externalSelection = [
  'default fs...*provisioning should provision storage with mount options',
  'default fs...*provisioning should provision storage with snapshot data source',
  'default fs..allowExpansion.*should resize volume when PVC is edited while pod is using it',
  'Dynamic PV .default fs...*subPath should support existing directory( |$)',
  'fsgroupchangepolicy .Always..LinuxOnly., pod created with an initial fsgroup, new pod fsgroup applied',
].join('|')

export async function external({ server, registry }: MirrorCluster, pattern = externalSelection): Promise<string> {
  await build()
  await using _images = await serveImages(registry.host, join(registry.directory, 'registry'))
  await server.ask('volumes', 'definitions')
  const flags = [
    ...(await writeTestDriver(join(server.directory, 'driver.json'), 'mirrored')),
    '--allowed-not-ready-nodes=1',
  ]
  const done = new AbortController()
  const emptying = emptyTrash(server, done.signal)
  const target = { host: server.host, kubeconfig: server.kubeconfig, nodes: 2, flags }
  const choice = { ...externalTests('mirrored', pattern), processes: 2 }
  const { passed, failures } = await runTests(target, choice).finally(() => done.abort())
  await emptying
  assert.deepEqual(failures, [])
  return `${passed} passed`
}
