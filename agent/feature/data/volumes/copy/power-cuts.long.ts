/** Power cuts of the primary, the copy or both under PostgreSQL and SQLite. SKEIN_POWER_CUTS sets their number. */
import { expect, test } from 'bun:test'
import { existsSync, writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { output } from '../../../../../test/lab/command.ts'
import { SmallDisk } from '../../../../../test/lab/small-disk.ts'
import { releaseImages } from '../image/loop.ts'
import { readLedger, snapshotPath } from './ledger.ts'
import { Bank, type Counts } from './test/bank.ts'
import { CopyScene, type SceneNode } from './test/copy-scene.ts'

const cuts = Number(process.env.SKEIN_POWER_CUTS ?? 20)
const covers = (found: Counts, wanted: Counts) => found.every((count, index) => count >= wanted[index]!)
const newestOn = async (node: SceneNode) => (await readLedger(node.image())).versions.at(-1)

/** Checks a writable snapshot, so that recovery does not change the original. */
async function check(bank: Bank, node: SceneNode, subvolume: string): Promise<Counts> {
  const trial = snapshotPath(node.image(), 'trial')
  await output(['btrfs', 'subvolume', 'snapshot', subvolume, trial])
  return bank.check(trial).finally(() => node.image().deleteSnapshot('trial'))
}

/** Writes until a random moment, and then stops the disks. */
async function writeAndCut(
  scene: CopyScene,
  bank: Bank,
  [primary, copy]: [SceneNode, SceneNode],
  isMidSend: boolean,
  cut: () => void,
) {
  // The page cache below an image then acts as a disk's volatile cache, which only a flush empties.
  for (const node of [primary, copy]) await output(['losetup', '--direct-io=off', await node.image().attach()])
  const history: { atMs: number; counts: Counts }[] = []
  const sample = () => history.push({ atMs: Date.now(), counts: bank.acknowledged() })
  const kill = bank.write(primary.image().dataPath)
  const sampler = setInterval(sample, 50)
  try {
    await scene.until('both databases write', () => covers(bank.acknowledged(), [1, 1]))
    const writingMs = Date.now()
    await scene.until('a copy has arrived', async () => ((await newestOn(copy))?.takenAtMs ?? 0) > writingMs)
    const sentBefore = primary.sentBytes
    if (!isMidSend) await Bun.sleep(Math.random() * 1500)
    else await scene.until('a stream is running', () => primary.sentBytes > sentBefore + 50_000)
    const stored = await newestOn(copy)
    const wasSending = (await primary.report()).transfers!.length > 0
    sample()
    cut()
    return { history, stored, wasSending }
  } finally {
    clearInterval(sampler)
    await kill()
  }
}

test(`every copy passes the checks of both databases after each of ${cuts} power cuts`, async () => {
  using bank = new Bank()
  const scene = new CopyScene()
  let [primary, copy] = scene.nodes
  const disks = new Map<SceneNode, SmallDisk>()
  const totals = { midSend: 0, failovers: 0, lostMarkers: 0, maxLossMs: 0 }
  try {
    for (const node of [primary, copy]) disks.set(node, await SmallDisk.mount(node.directory, 2500))
    await scene.start()
    await scene.create('v', { sizeBytes: 2 ** 29, policy: { everySeconds: 1, rateBytesPerSecond: 8e6 } })
    await bank.create(primary.image().dataPath)
    for (let round = 0; round < cuts; round++) {
      const victims = [[primary], [copy], [primary, copy]][round % 3]!
      // Every fifth round spools.
      scene.nodes[1].site = round % 5 === 4 ? 'office' : 'shop'
      const { history, stored, wasSending } = await writeAndCut(scene, bank, [primary, copy], round % 2 === 0, () => {
        for (const node of victims) {
          writeFileSync(join(node.directory, `unflushed-${round}`), 'lost')
          disks.get(node)!.shutDown()
          node.cut()
        }
      })
      await Promise.all([primary.stop(), copy.stop()])
      for (const node of victims) {
        await releaseImages(node.directory)
        await disks.get(node)!.remount()
      }
      if (Bun.file(join(victims[0]!.directory, `unflushed-${round}`)).size === 0) totals.lostMarkers++

      await copy.start()
      await scene.until('the copy is mounted', async () => (await copy.report()).newest !== undefined)
      const version = (await newestOn(copy))!
      expect(version.sequence).toBeGreaterThanOrEqual(stored?.sequence ?? 1)
      const copied = await check(bank, copy, snapshotPath(copy.image(), version.name))
      const last = history.at(-1)!
      const lostFromMs = (history.find(({ counts }) => !covers(copied, counts)) ?? last).atMs
      expect(lostFromMs).toBeGreaterThanOrEqual(version.takenAtMs)

      const failsOver = victims.includes(primary) && round % 7 < 3
      if (failsOver) await scene.promote(copy)
      await primary.start()
      if (!failsOver) await primary.untilPrimary()
      else await scene.until('it is a copy', async () => (await primary.report()).lagSeconds !== undefined)
      // The primary loses nothing that it has acknowledged, even after a failover.
      const [diverged] = primary.snapshots('diverged')
      const own = diverged ?? primary.image().dataPath
      expect(covers(existsSync(own) ? await check(bank, primary, own) : copied, last.counts)).toBe(true)
      if (diverged) await output(['btrfs', 'subvolume', 'delete', '--commit-after', diverged])
      if (failsOver) [primary, copy] = [copy, primary]

      totals.midSend += Number(wasSending)
      totals.failovers += Number(failsOver)
      totals.maxLossMs = Math.max(totals.maxLossMs, last.atMs - lostFromMs)
      console.log(
        `cut ${round + 1}: ${JSON.stringify(totals)}, commits ${last.counts}, load ${loadavg()[0]!.toFixed(1)}`,
      )
    }
    // The cuts did lose unflushed data. A concurrent flush may save a marker.
    expect(totals.lostMarkers).toBeGreaterThan(cuts / 2)
  } finally {
    for (const [node, disk] of disks) {
      await node.stop()
      await releaseImages(node.directory)
      await disk.detach()
    }
    await scene.close()
  }
}, 7200_000)
