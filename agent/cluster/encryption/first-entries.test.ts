import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { knownFeatureLevel } from '../../../mesh/log/codec/feature-level.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { encodeImage } from '../../../mesh/store/image/image-file.ts'
import { importImage } from '../../../mesh/store/image/import-image.ts'
import { openNode } from '../../../test/fixtures/release-0.1/node.ts'
import { assignmentOf } from '../../feature/data/backup/test/assignment.ts'
import { activateNextState, prepareNextState } from '../recovery/next-state.ts'
import { writeFirstEntries } from './first-entries.ts'
import { EncryptionWriter, settingsKey } from './records.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-first-entries-'))
const assignment = assignmentOf('server-1', 0, true)
afterAll(() => rmSync(root, { recursive: true }))

test.each([
  ['a new cluster', 0, knownFeatureLevel],
  ['an interrupted first start', 1, knownFeatureLevel],
  ['an existing cluster', 2, 1],
])(
  '%s after %i writes has level %i, and encrypts Secrets',
  async (name, writes, level) => {
    const old = await openNode(join(root, name))
    for (let count = 0; count < writes; count++)
      await new EncryptionWriter(old.store, 'server-1').put('encrypt Secrets', settingsKey, { completedMs: count })
    await old.close()
    const { store, log, close } = await openNode(join(root, name))
    await writeFirstEntries(store, log, assignment)
    const isEnabled = (await store.get(settingsKey)) !== undefined
    await close()
    expect([isEnabled, log.featureLevel]).toEqual([true, level])
  },
  60_000,
)

test.each([5, 8, knownFeatureLevel])(
  'a state of level %i is restored at that level, and is not taken for a new cluster',
  async (before) => {
    const old = await openNode(join(root, `${before}`))
    await old.log.raiseFeatureLevel(before)
    const keyring = { ...old.keyring, operations: { ...old.keyring.operations, generation: 2 } }
    await prepareNextState(old.directory, { keyring, assignment }, (viewFile) =>
      importImage(encodeImage(old.store.image(false)), { viewFile, logger: silentLogger, as: 'anew' }),
    )
    await old.close()
    const next = await activateNextState(old.directory, silentLogger)
    const { store, log, close } = await openNode(old.directory.root)
    await writeFirstEntries(store, log, next!.assignment)
    const settings = await store.get(settingsKey)
    await close()
    expect([settings, log.featureLevel]).toEqual([undefined, before])
  },
  60_000,
)
