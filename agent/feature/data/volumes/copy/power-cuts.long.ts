/** Power cuts of the primary, the copy or both under PostgreSQL and SQLite. SKEIN_POWER_CUTS sets their number. */
import { expect, test } from 'bun:test'
import { rmSync, writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { output } from '../../../../../test/lab/command.ts'
import { SmallDisk } from '../../../../../test/lab/small-disk.ts'
import { killMirrorProcess, switchOff } from '../image/test/real-images.ts'
import { readLedger } from './ledger.ts'
import { Bank, type Counts } from './test/bank.ts'
import { CopyScene, type SceneNode } from './test/copy-scene.ts'

const cuts = Number(process.env.SKEIN_POWER_CUTS ?? 20)
const covers = (found: Counts, wanted: Counts) => found.every((count, index) => count >= wanted[index]!)
const newestOn = async (node: SceneNode) => (await readLedger(node.image())).versions.at(-1)

/** Checks a copy of the files, so that recovery does not change the original. */
async function check(bank: Bank, node: SceneNode, snapshot?: string): Promise<Counts> {
  const trial = `${node.directory}-trial`
  await using folder = snapshot ? await node.image().openSnapshot(snapshot) : undefined
  await output(['cp', '-a', folder?.path ?? node.image().dataPath, trial])
  return bank.check(trial).finally(() => rmSync(trial, { recursive: true }))
}

/** Writes until a random moment, and then stops the disks. */
async function writeAndCut(
  scene: CopyScene,
  bank: Bank,
  [primary, copy]: [SceneNode, SceneNode],
  isMidSend: boolean,
  cut: () => void,
) {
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
          killMirrorProcess(node.directory)
        }
      })
      await Promise.all([primary.stop(), copy.stop()])
      for (const node of victims) {
        await switchOff(node.directory)
        await disks.get(node)!.remount()
      }
      if (Bun.file(join(victims[0]!.directory, `unflushed-${round}`)).size === 0) totals.lostMarkers++

      await copy.start()
      await scene.until('the copy is mounted', async () => (await copy.report()).newest !== undefined)
      const version = (await newestOn(copy))!
      expect(version.sequence).toBeGreaterThanOrEqual(stored?.sequence ?? 1)
      const copied = await check(bank, copy, version.name)
      const last = history.at(-1)!
      const lostFromMs = (history.find(({ counts }) => !covers(copied, counts)) ?? last).atMs
      expect(lostFromMs).toBeGreaterThanOrEqual(version.takenAtMs)

      const failsOver = victims.includes(primary) && round % 7 < 3
      if (failsOver) await scene.promote(copy)
      await primary.start()
      if (!failsOver) await primary.untilPrimary()
      else await scene.until('it is a copy', async () => (await primary.report()).lagSeconds !== undefined)
      // The primary loses nothing that it has acknowledged, even after a failover.
      const [diverged] = await primary.snapshots('diverged')
      expect(covers(diverged || !failsOver ? await check(bank, primary, diverged) : copied, last.counts)).toBe(true)
      if (diverged) await primary.image().deleteSnapshot(diverged)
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
      await switchOff(node.directory)
      await disk.detach()
    }
    await scene.close()
  }
}, 7200_000)
