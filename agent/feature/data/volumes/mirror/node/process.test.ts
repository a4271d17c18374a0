import { expect, test } from 'bun:test'
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { silentLogger } from '../../../../../../mesh/logger/logger.ts'
import { until } from '../../../../../../test/lab/until.ts'
import { realImages } from '../../image/test/real-images.ts'
import { MirrorProcess } from './process.ts'

test('a failed upgrade is reported and repeated, and the volume stays mounted', async () => {
  const images = await realImages()
  const executable = join(images.directory, 'next-release')
  const next = new MirrorProcess(`${images.directory}-mirror`, silentLogger, { executable, build: 'next' })
  await using _ = { [Symbol.asyncDispose]: () => next.stop().then(images.close) }
  const image = await images.mounted('a')
  await image.createData()
  await images.store.host.mirrorProcess.stop()

  await next.attach()
  await until('the upgrade has failed', () => next.upgradeError !== undefined)
  expect(next.upgradeError).toContain(executable)
  symlinkSync(process.execPath, executable)
  await until('it is upgraded', async () => (await next.attach())?.status.build === 'next', 100_000)
  writeFileSync(join(image.dataPath, 'file'), 'written', { flush: true })
  expect([next.upgradeError, readFileSync(join(image.dataPath, 'file'), 'utf8')]).toEqual([undefined, 'written'])
}, 120_000)
