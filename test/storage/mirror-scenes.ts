/** Scenes of mirrored.long.ts: failures under PostgreSQL, while a till writes to it. */
import { strict as assert } from 'node:assert'
import { join } from 'node:path'
import { LineProcess } from '../lab/line-process.ts'
import type { Server } from '../lab/server.ts'
import type { LanTill } from '../lab/sites/lan-till.ts'
import { sizedClaim, storageClass, volumesOf } from './copied-volumes.ts'
import { untilSellsWithoutLoss, whileSelling } from './mirrored-sales.ts'
import { hasCopyOf } from './stored-snapshots.ts'

/** The port to which a `LanTill` connects. */
const nodePort = 30432

export async function provision(till: LanTill): Promise<string> {
  const { shop } = till
  const { office } = shop
  await shop.create(
    storageClass('with-copy', { mode: 'mirrored', copies: '1' }),
    sizedClaim('data-db-0', '256Mi', 'with-copy'),
  )
  await shop.kubectl(office, 'create', 'service', 'nodeport', 'db', '--tcp=5432', `--node-port=${nodePort}`)
  await till.deploy('StatefulSet')
  await till.untilMirrored()
  // A cordoned node gets no copy.
  await office.kubectl(['uncordon', office.name])
  await shop.until('head office has a copy', async () => hasCopyOf(office, 'pg'))
  await office.kubectl(['cordon', office.name])
  return office.ask('volumes', 'describe', 'retail/data-db-0')
}

/** After `disturb`, the two servers must have swapped their roles. */
function expectMove(till: LanTill, disturb: (primary: Server) => Promise<void>): Promise<void> {
  return whileSelling(till, async () => {
    const { primary, standby } = await till.untilMirrored()
    await disturb(primary)
    assert.equal((await till.untilMirrored()).primary.name, standby.name)
  })
}

export function drain(till: LanTill): Promise<void> {
  const { office } = till.shop
  return expectMove(till, async ({ name }) => {
    await office.kubectl(['drain', name])
    await untilSellsWithoutLoss(till)
    await office.kubectl(['uncordon', name])
  })
}

/** A second client stays connected to the old primary, on its side of the pulled cable. */
export function pullCable(till: LanTill): Promise<void> {
  const { shop } = till
  return expectMove(till, async (primary) => {
    const program = join(import.meta.dir, '../lab/sites/sql-program.ts')
    const client = new LineProcess(primary.host.command([process.execPath, program]))
    const url = `postgres://nobody@${shop.addressOf(primary)}:${nodePort}/postgres`
    const write = (): Promise<unknown> => client.call('insert into orders values (0)', { url })
    try {
      await write()
      await shop.cluster.unplug(primary)
      const moved = untilSellsWithoutLoss(till).then(() => true)
      do await assert.rejects(write(), 'the old primary acknowledged a write')
      while (!(await Promise.race([moved, Bun.sleep(1000)])))
    } finally {
      await client.stop()
      await shop.cluster.plugIn(primary)
    }
  })
}

export function killPrimary(till: LanTill): Promise<void> {
  return expectMove(till, async (primary) => {
    await till.shop.powerOff(primary)
    await untilSellsWithoutLoss(till)
    await till.shop.powerOn(primary)
  })
}

export function endAgents(till: LanTill): Promise<void> {
  return whileSelling(till, async () => {
    const { primary } = await till.untilMirrored()
    const startTime = (): Promise<string[]> => till.query(primary, 'select pg_postmaster_start_time()')
    const before = await startTime()
    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      for (const server of till.servers) await server.end(signal)
      await untilSellsWithoutLoss(till)
      for (const server of till.servers) await server.start()
      await till.shop.cluster.untilReady()
    }
    await untilSellsWithoutLoss(till)
    assert.deepEqual(await startTime(), before)
  })
}

/** Its volume would otherwise fail over during later scenes. */
export async function removeDatabase({ shop }: LanTill): Promise<void> {
  const { office } = shop
  const name = await shop.kubectl(office, 'get', 'pvc/data-db-0', '-o', 'jsonpath={.spec.volumeName}')
  await office.kubectl(['delete', 'namespace', 'retail', '--wait=false'])
  await shop.until('the purge is accepted', async () => Boolean(await office.ask('volumes', 'purge', name)))
  await shop.until('the Volume is gone', async () => (await volumesOf(office)).length === 0)
}
