import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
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
  [true, 8],
  [false, 1],
])(
  'a new cluster with encryption %p has level %i',
  async (encrypts, level) => {
    const { store, log, close } = await openNode(join(root, `${encrypts}`))
    await writeFirstEntries(store, log, assignment, encrypts)
    const isEnabled = (await store.get(settingsKey)) !== undefined
    await close()
    expect([isEnabled, log.featureLevel]).toEqual([encrypts, level])
  },
  60_000,
)

test.each([
  ['an interrupted first start', 1, 8],
  ['an existing cluster that encrypts', 6, 6],
])(
  '%s goes from level %i to %i',
  async (name, before, after) => {
    const old = await openNode(join(root, name))
    await old.log.raiseFeatureLevel(before)
    await new EncryptionWriter(old.store, 'server-1').put('encrypt Secrets', settingsKey, { completedMs: 0 })
    await old.close()
    const { store, log, close } = await openNode(join(root, name))
    await writeFirstEntries(store, log, assignment, true)
    await close()
    expect(log.featureLevel).toBe(after)
  },
  60_000,
)

test.each([
  [5, 1],
  [6, 6],
  [7, 7],
  [8, 8],
])(
  'a state of level %i is restored at level %i, and stays unencrypted',
  async (before, after) => {
    const old = await openNode(join(root, `${before}`))
    await old.log.raiseFeatureLevel(before)
    const keyring = { ...old.keyring, operations: { ...old.keyring.operations, generation: 2 } }
    await prepareNextState(old.directory, { keyring, assignment }, (viewFile) =>
      importImage(encodeImage(old.store.image(false)), { viewFile, logger: silentLogger, as: 'anew' }),
    )
    await old.close()
    const next = await activateNextState(old.directory, silentLogger)
    const { store, log, close } = await openNode(old.directory.root)
    await writeFirstEntries(store, log, next!.assignment, true)
    const settings = await store.get(settingsKey)
    await close()
    expect([settings, log.featureLevel]).toEqual([undefined, after])
  },
  60_000,
)
