import { expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock as clock } from '../../../../../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../../../../../mesh/logger/logger.ts'
import { failureOf } from '../../../../../../test/lab/failure.ts'
import { linkPayload } from '../../../../../../test/lab/linked-payload.ts'
import { openPayload } from '../../../../../payload/payload.ts'
import { unpackRestic } from '../../../../../payload/restic-program.ts'
import { realImages } from '../../../volumes/image/test/real-images.ts'
import { Restic } from '../restic/restic.ts'
import { memoryFiles } from '../test/memory-files.ts'
import { captureSnapshot } from './from-snapshot.ts'

test('a volume that is closed during its backup adds no backup to the repository', async () => {
  const [directory, images] = [mkdtempSync(join(tmpdir(), 'skein-closed-')), await realImages()]
  await using _ = { [Symbol.asyncDispose]: () => images.close().then(() => rmSync(directory, { recursive: true })) }
  const payload = await openPayload({ directory: await linkPayload(join(directory, 'payload')), log })
  const program = await unpackRestic(payload, join(directory, 'program'))
  const { signal } = new AbortController()
  const settings = { directory, socketDirectory: directory, nodeName: 's1', signal }
  const restic = new Restic({ ...settings, program: async () => program, password: () => 'password' })
  const files = memoryFiles()
  await restic.run(files, ['init'])
  const image = await images.mounted('v', { sizeBytes: 2 ** 27 })
  await image.createData()
  // More than restic reads ahead of its first upload.
  for (let number = 0; number < 80; number++) writeFileSync(join(image.dataPath, `${number}`), randomBytes(2 ** 20))
  await image.snapshot('v')

  const replicatedData = { snapshot: async () => ({ ...(await image.openSnapshot('v')), signal }) }
  const options = { restic, clock, directory, signal, users: { of: () => [] }, replicatedData }
  const write: typeof files.write = async (file, content) => {
    if (file.startsWith('data/')) await image.close()
    return files.write(file, content)
  }
  const job = { name: 'v', namespace: 'shop', claimName: 'data', path: image.dataPath, tags: 'test' }
  const failure = await failureOf(captureSnapshot(options as never, job, { ...files, write }, () => {}))
  expect(String(failure)).toContain('the volume was closed during its backup')
  expect(await files.list('snapshots')).toEqual([])
}, 120_000)
