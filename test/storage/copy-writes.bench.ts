/**
 * What a `copied` volume writes to the disks of its two servers, with one synced append of 200 bytes a second. Each server has
 * its own ext4 device. EVERY sets the interval between copies. DURATION sets the length of the
 * measurement, and SETTLE that of the writing before it. All are in seconds.
 */
import { readFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { basename } from 'node:path'
import { CopyScene } from '../../agent/feature/data/volumes/copy/test/copy-scene.ts'
import { switchOff } from '../../agent/feature/data/volumes/image/test/real-images.ts'
import { output } from '../lab/command.ts'
import { SmallDisk } from '../lab/small-disk.ts'

const everySeconds = Number(process.env.EVERY ?? 10)
const seconds = Number(process.env.DURATION ?? 60)
const scene = new CopyScene()
const nodes = scene.nodes.slice(0, 2)
const [primary, copy] = scene.nodes

async function writesBelow(directory: string): Promise<{ bytes: number; flushes: number }> {
  const device = basename((await output(['findmnt', '--noheadings', '--output', 'SOURCE', directory])).trim())
  const fields = readFileSync(`/sys/block/${device}/stat`, 'utf8').trim().split(/\s+/)
  return { bytes: Number(fields[6]) * 512, flushes: Number(fields[15]) }
}

async function append(count: number): Promise<void> {
  await using file = await open(primary.path('orders'), 'a')
  const startMs = performance.now()
  for (let done = 1; done <= count; done++) {
    await file.write('x'.repeat(200))
    await file.sync()
    await Bun.sleep(Math.max(0, startMs + done * 1000 - performance.now()))
  }
}

const sample = async () => ({
  sequence: (await copy.report()).newest?.sequence ?? 0,
  disks: await Promise.all(nodes.map(({ directory }) => writesBelow(directory))),
})

const disks: SmallDisk[] = []
try {
  // Otherwise the kernel would initialize the filesystem during the measurement.
  const flags = ['-E', 'lazy_itable_init=0,lazy_journal_init=0']
  for (const { directory } of nodes) disks.push(await SmallDisk.mount(directory, 2500, flags))
  await scene.start()
  await scene.create('v', { sizeBytes: 2 ** 28, policy: { everySeconds, failover: 'auto' } })
  await primary.copyNow(copy.name)
  if (!process.env.EVERY) scene.bind()
  await append(Number(process.env.SETTLE ?? 25))
  const before = await sample()
  await append(seconds)
  const after = await sample()
  const figures = [`copies ${after.sequence - before.sequence}`]
  for (const [index, role] of ['primary', 'copy'].entries()) {
    const [first, last] = [before.disks[index]!, after.disks[index]!]
    const gigabytes = (((last.bytes - first.bytes) / seconds) * 86_400) / 1e9
    const flushes = ((last.flushes - first.flushes) / seconds) * 60
    figures.push(`${role} GB/day ${gigabytes.toFixed(1)}`, `${role} flushes/minute ${flushes.toFixed(0)}`)
  }
  console.log(`copy-writes: ${figures.join(', ')}`)
} finally {
  for (const node of nodes) await node.stop().then(() => switchOff(node.directory))
  for (const disk of disks) await disk.detach()
  await scene.close()
}
