/** `scripts/bench idle-disk`: what three idle servers write to their disks. It needs root and `dist/skein`. */
import { strict as assert } from 'node:assert'
import { basename } from 'node:path'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { output } from '../lab/command.ts'
import { SmallDisk } from '../lab/small-disk.ts'

/** Two periods of an idle cluster's liveness record. Use 66 to include the hourly work, and 360 to include retention. */
const minutes = Number(process.env.MINUTES ?? 11)
const maxMbPerDay = 20
const sectorBytes = 512

let cluster: ClusterOfThree | undefined
const disks = new Map<string, { disk: SmallDisk; device: string }>()

try {
  cluster = await ClusterOfThree.open('idle', {
    async prepare({ name, dataDirectory }) {
      const disk = await SmallDisk.mount(dataDirectory, 2000)
      const device = basename((await output(['findmnt', '-n', '-o', 'SOURCE', dataDirectory])).trim())
      disks.set(name, { disk, device })
    },
  })
  // A new node unpacks its built-in images after a minute, and Lease renewals pause a minute after the last write.
  await Bun.sleep(120_000)
  await output(['sync'])
  const before = await written()
  await Bun.sleep(minutes * 60_000)
  await output(['sync'])
  const after = await written()
  const perDayMb = [...after].map(([name, bytes]) => ((bytes - before.get(name)!) / 1e6) * ((24 * 60) / minutes))
  console.log(`idle-disk: MB a day ${perDayMb.map((each) => each.toFixed(1)).join(', ')}`)
  assert.ok(Math.max(...perDayMb) <= maxMbPerDay, `an idle server writes more than ${maxMbPerDay} MB a day`)
} finally {
  for (const server of cluster?.servers ?? []) {
    await server.remove()
    await disks.get(server.name)?.disk.unmount()
  }
  await cluster?.close()
}

/** Bytes that each server's own device has been sent. */
async function written(): Promise<Map<string, number>> {
  const found = new Map<string, number>()
  for (const [name, { device }] of disks) {
    const fields = (await Bun.file(`/sys/block/${device}/stat`).text()).trim().split(/\s+/)
    found.set(name, Number(fields[6]) * sectorBytes)
  }
  return found
}
