/** A rebuild of the container runtime begins on a full disk. */
import '../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeImages } from '../fixtures/images/make.ts'
import { damageDerived } from '../lab/faults/stored-files.ts'
import { builtExecutable, Lab } from '../lab/lab.ts'
import { SmallDisk } from '../lab/small-disk.ts'
import { until } from '../lab/until.ts'
import { Ledger } from './damaged-ledger.ts'

test('the application and all images return when space is freed', async () => {
  await using cleanup = new AsyncDisposableStack()
  const lab = cleanup.adopt(await Lab.forTest('full'), (one) => one.close())
  let disk!: SmallDisk
  const server = await lab.publicServer('s1', 1, {
    images: [],
    executable: builtExecutable,
    flags: ['--eviction-hard', 'none'],
    async prepare({ dataDirectory }) {
      disk = cleanup.adopt(await SmallDisk.mount(dataDirectory, 1200), (one) => one.detach())
    },
  })
  const worker = join(server.dataDirectory, 'worker')
  cleanup.defer(() => server.powerOff())
  await server.up()
  const ledger = new Ledger(server, (args, stdin) => server.kubectl(args, { stdin }))
  await ledger.install()
  await server.ask('images', 'import', makeImages(['python'])[0]!)
  await server.powerOff()
  damageDerived(server.dataDirectory, 'runtime-database', 'zeroed')
  // The old layers would otherwise make room.
  damageDerived(server.dataDirectory, 'unpacked-layers', 'deleted')
  writeFileSync(join(worker, 'spare'), Buffer.alloc(1_000_000), { flush: true })
  await disk.fill()
  rmSync(join(worker, 'spare'))
  await server.start()
  await until('the disk is too full', async () =>
    /not restored.*no space|no space.*not restored/.test(await server.logTail()),
  )
  await disk.free()
  await ledger.expectWhole()
  await until('all images are back', () => readdirSync(join(worker, 'damaged-runtime')).length === 0)
  expect(await server.ask('images', 'list')).toMatch(/python.*imported/)
}, 600_000)
