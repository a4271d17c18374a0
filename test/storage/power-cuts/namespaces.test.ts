/** The real mirror process under SQLite, with the faults that need no kernel of their own. Each test continues with the volume. */
import '../../lab/needs-root.ts'
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import { Random } from '../../random/random.ts'
import { type Cut, recoverAndCut } from './cuts.ts'
import { createNamespaceHosts, type NamespaceHost } from './namespace-host.ts'
import { Volume } from './volume.ts'
import { Sqlite } from './workloads.ts'

setDefaultTimeout(600_000)

const cleanup = new AsyncDisposableStack()
const sqlite = new Sqlite(0)
let volume: Volume<NamespaceHost>

beforeAll(async () => {
  const hosts = await createNamespaceHosts(cleanup)
  volume = await Volume.create(hosts, { filesystem: 'ext4', sizeMb: 32, workloads: [sqlite] })
})
afterAll(() => cleanup.disposeAsync())

/** The standby gets the volume without what it has not flushed, and without any help from the old primary. */
async function verifyByFailover(): Promise<void> {
  await volume.cutPower([volume.primary, volume.standby])
  await volume.powerOn()
  await volume.failOver()
  await volume.outdateStandby()
  await volume.startWorkloads()
  await volume.resume()
}

test('power cuts lose no acknowledged commit', async () => {
  const cuts: Cut[] = [
    { target: 'primary', moment: 'in-sync' },
    { target: 'both', moment: 'resync' },
    { target: 'standby', moment: 'in-sync' },
    { target: 'primary', moment: 'catch-up' },
  ]
  const random = new Random(1)
  for (const cut of cuts) await recoverAndCut(volume, cut, random)
  await volume.resume()
  await verifyByFailover()
})

describe('a full disk', () => {
  /** A file that needs new blocks in both images. */
  const writeFile = (name: string): Promise<string> =>
    volume.primary.output(
      `cd ${volume.primary.mountPoint}; yes ${name} | head -c 4M | dd of=${name} conv=fsync status=none`,
    )

  test('of the primary holds writes until there is room', async () => {
    const { primary } = volume
    await primary.disk.fill()
    const writing = writeFile('one')
    await primary.call('untilStatus', { isDiskFull: true })
    await primary.disk.free()
    await writing
    await volume.untilProgress()
  })

  test('of the standby holds writes until there is room', async () => {
    const { primary, standby } = volume
    await standby.disk.fill()
    const writing = writeFile('two')
    await primary.call('untilStatus', { linkProblem: { code: 'disk-full' } })
    await standby.disk.free()
    await writing
    await volume.untilInSync()
  })
})

describe('a failing disk', () => {
  test('of the standby stops it, and the primary continues once it may', async () => {
    const { standby } = volume
    standby.disk.shutDown()
    await standby.call('untilStatus', { stopReason: { code: 'disk-failed' } })
    await volume.outdateStandby()
    await volume.untilProgress()
    await standby.request('close', {})
    await volume.cutPower([standby])
    await volume.resume()
  })

  test('of the primary stops it, closing releases its programs, and the standby has everything', async () => {
    const { primary } = volume
    primary.disk.shutDown()
    await primary.call('untilStatus', { stopReason: { code: 'disk-failed' }, isServing: false })
    await primary.request('close', {})
    await volume.forgetWorkloads()
    await verifyByFailover()
  })
})

test('a stopped standby holds commits until it is outdated, and catches up afterwards', async () => {
  const pid = await volume.standby.call('pid')
  process.kill(pid, 'SIGSTOP')
  const { mountPoint } = volume.primary
  // Outside the volume, where even creating a file can wait for a held journal commit.
  const started = `${mountPoint}.started`
  const writing = volume.primary.output(`touch ${started} ${mountPoint}/held; sync ${mountPoint}/held`)
  await volume.primary.output(`until test -e ${started}; do sleep 0.05; done; sleep 0.2`)
  expect(Bun.peek.status(writing)).toBe('pending')
  await volume.outdateStandby()
  await writing
  await volume.untilProgress()
  process.kill(pid, 'SIGCONT')
  await volume.untilInSync()
})

test("the death of the standby's process only pauses commits", async () => {
  await volume.standby.stopPrograms()
  await volume.resume()
})

test("the death of the primary's process fails its programs, and loses nothing", async () => {
  process.kill(await volume.primary.call('pid'), 'SIGKILL')
  await volume.forgetWorkloads()
  await volume.primary.stopPrograms()
  await volume.resume()
  await volume.verifyStandby()
  const lines = await volume.primary.output(`cd ${volume.primary.mountPoint}; uniq -c one; uniq -c two`)
  expect(lines.split(/\s+/)).toEqual([`${1 << 20}`, 'one', `${1 << 20}`, 'two'])
})
