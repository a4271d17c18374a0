/** A cut-off shop of two virtual machines, whose PVC names no class and so gets a mirror. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { claim } from '../lab/script-pod.ts'
import { create } from './copied-volumes.ts'
import { MirrorCluster } from './mirror-cluster.ts'
import {
  countingDatabase,
  lastCommitIn,
  logOn,
  secondsSince,
  untilCommits,
  untilRunning,
  untilStarted,
} from './mirror-scenes.ts'

const hour = 3600_000
const cluster = new MirrorCluster(true)
const kubectl = (...args: string[]) => cluster.server.kubectl(args)
const podLog = `$(find /var/lib/skein /var/log -xdev -name containerd -prune -o -path '*db-*/main/*.log' -newer /root/cut -print)`

beforeAll(async () => {
  await cluster.open()
  await kubectl('create', 'namespace', 'retail')
  await kubectl('config', 'set-context', '--current', '--namespace', 'retail')
  await kubectl('patch', 'site', 'shop', '--type=merge', '-p', '{"spec":{"tieBreaker":"router"}}')
  await kubectl('label', 'namespace', 'retail', 'skein.local/site=shop')
  await create(cluster.server, claim('db', { resources: { requests: { storage: '256Mi' } } }))
}, hour)
afterAll(() => cluster.close(), 600_000)

async function startDatabase(kind: string): Promise<void> {
  await cluster.server.kubectl(['delete', 'sts,deploy', '--all', '--cascade=foreground'], { timeoutMs: 600_000 })
  await create(cluster.server, { ...(await countingDatabase(cluster)), kind })
  const { primary } = await cluster.untilCurrent('db')
  await untilRunning(cluster, primary)
  await untilStarted(cluster, primary)
}

async function cutLine(): Promise<{ primary: string; peer: string }> {
  const roles = await cluster.untilCurrent('db')
  await cluster.setLine('cut')
  for (const machine of Object.values(cluster.machines))
    await machine.until(
      'touch /root/cut; sleep 15; skein status || true',
      /^(?=.*tie-breaker: router)(?=.*open on m1, m2)/s,
    )
  return roles
}

test.each(['StatefulSet', 'Deployment'])(
  'the primary of a %s dies during a cut, and no commit is lost',
  async (kind) => {
    await startDatabase(kind)
    const { primary, peer } = await cutLine()
    const survivor = cluster.machines[peer]!
    // With the cable pulled, its log shows the last commit that it could acknowledge.
    await cluster.setCable(primary, 'pulled')
    const offMs = Date.now()
    const acknowledged = lastCommitIn(await logOn(cluster, primary))
    await cluster.machines[primary]!.powerOff()
    await survivor.until('sleep 1; cat /proc/drbd', /ro:Primary/)
    const promotedSeconds = secondsSince(offMs)
    await survivor.until(`sleep 2; ln -fT ${podLog} /root/db.log`, /^$/)
    const startedSeconds = secondsSince(offMs)
    const found = /found (\d+) (\d+)/.exec(await survivor.until('sleep 2; cat /root/db.log', /committed/))!
    console.log(
      `promoted after ${promotedSeconds} s, started after ${startedSeconds} s, committing after ${secondsSince(offMs)} s`,
    )
    expect(Math.min(Number(found[1]), Number(found[2]))).toBeGreaterThanOrEqual(acknowledged)
    await cluster.setLine('up')
    await cluster.setCable(primary, 'plugged')
    await cluster.powerOn(primary)
    await untilRunning(cluster, peer)
    await cluster.untilWhole()
  },
  hour,
)

test(
  'the standby dies during a cut, and the same pod continues',
  async () => {
    await startDatabase('StatefulSet')
    const { primary, peer } = await cutLine()
    const offMs = Date.now()
    await cluster.machines[peer]!.powerOff()
    await untilCommits(cluster, primary)
    console.log(`committing after ${secondsSince(offMs)} s`)
  },
  hour,
)
