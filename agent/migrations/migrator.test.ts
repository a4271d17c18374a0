/** The real list of migrations, on the log and the store that release 0.2.0 wrote. */

import { afterEach, beforeEach, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type LocalApi, startLocalApi } from '../../api/local/local-api.ts'
import { secrets } from '../../api/schema/generated/resources.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { LiveKeyring } from '../../mesh/identity/keys/live-keyring.ts'
import { knownFeatureLevel, previousFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { keyNumberOf } from '../../mesh/store/encryption/value-cipher.ts'
import { type FixtureNode, openNode } from '../../test/fixtures/release-0.1/node.ts'
import { output } from '../../test/lab/command.ts'
import { failureOf } from '../../test/lab/failure.ts'
import { secretCipher, secretPrefix, withEncryptedSecrets } from '../cluster/encryption/secret-cipher.ts'
import { objectMigrations } from './list.ts'
import { MigrationRefused, Migrator, type MigratorOptions } from './migrator.ts'

setDefaultTimeout(60_000)
let root: string
let node: FixtureNode
let api: LocalApi
/** The level that another member announces. */
let announced: number

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'skein-migrator-'))
  const archive = join(import.meta.dir, '../../test/fixtures/older-node/0.2/data.tar.gz')
  await output(['tar', '--no-same-owner', '-C', root, '-xpzf', archive])
  node = await openNode(root)
  const store = withEncryptedSecrets(node.store, secretCipher(new LiveKeyring(node.keyring)))
  api = await startLocalApi({ store, clock: systemClock, log: silentLogger, peer: 's1' })
  announced = knownFeatureLevel
})
afterEach(async () => {
  await api.stop()
  await node.close()
  rmSync(root, { recursive: true })
})

const migrator = (changes?: Partial<MigratorOptions>) =>
  new Migrator({
    migrations: objectMigrations,
    view: api.registry.view(),
    client: api.client('system:skein:migrations'),
    store: node.store,
    nodeName: 's1',
    directory: node.directory,
    levels: {
      get isConfirmed() {
        return node.log.featureLevel >= knownFeatureLevel
      },
      async raise(level) {
        if (announced < level) return [{ node: 's2', isOlder: true }]
        if (node.log.featureLevel < level) await node.log.raiseFeatureLevel(level)
        return []
      },
    },
    isOnTrial: false,
    log: silentLogger,
    ...changes,
  })

test('an old cluster gets the level of the previous release, and encrypts Secrets', async () => {
  expect(await migrator().hasRun()).toBe(false)
  await migrator().run()
  expect([await migrator().hasRun(), node.log.featureLevel]).toEqual([true, previousFeatureLevel])
  await api
    .client('ann')
    .resource(secrets, 'default')
    .create({ metadata: { name: 'later' }, stringData: { pin: '1234' } })
  expect(keyNumberOf((await node.store.get(`${secretPrefix}default/later`))!.value)).toBe(1)
})

test.each([previousFeatureLevel, knownFeatureLevel])(
  'at level %i, a further run writes nothing and needs no quorum',
  async (level) => {
    await migrator().run()
    await node.log.raiseFeatureLevel(level)
    await migrator().run()
    const { revision } = node.store
    node.store.barrier = () => Promise.reject(new Error('no quorum'))
    await migrator().run()
    expect(node.store.revision).toBe(revision)
  },
)

test('an objection ends a trial before anything has changed, but not an upgrade by hand', async () => {
  const migrations = [
    ...objectMigrations,
    { name: 'last', plan: () => [], objections: () => ['correct it', 'and this'] },
  ]
  const before = [node.store.revision, node.log.featureLevel]
  expect(await failureOf(migrator({ migrations, isOnTrial: true }).run())).toEqual(
    new MigrationRefused("see the release notes (1 of 2, all in the node's log): correct it"),
  )
  expect([node.store.revision, node.log.featureLevel]).toEqual(before)
  await migrator({ migrations }).run()
  expect(await migrator().hasRun()).toBe(true)
})

test('a failed write is repeated, and the node does not count as migrated meanwhile', async () => {
  const failing = { name: 'failing', plan: () => [() => Promise.reject(new Error('conflict'))] }
  expect(await failureOf(migrator({ migrations: [failing] }).run())).toMatchObject({ message: 'conflict' })
  expect(await migrator().hasRun()).toBe(false)
})

test('a leader of an older release is not asked for a level that it cannot read', async () => {
  const { featureLevel } = node.log
  const failure = await failureOf(migrator({ unsupportedLeader: () => 's3' }).run())
  expect([(failure as Error).message, node.log.featureLevel]).toEqual([
    expect.stringContaining('upgrade s3 to'),
    featureLevel,
  ])
})

test('a node of an older release is named, but an unconfirmed upgrade to the previous release ends no trial', async () => {
  announced = previousFeatureLevel - 1
  const { revision } = node.store
  expect(await failureOf(migrator().run())).toMatchObject({ message: expect.stringContaining('upgrade s2 to') })
  expect(node.store.revision).toBe(revision)
  await migrator({ isOnTrial: true }).run()
  expect([await migrator().hasRun(), node.log.featureLevel]).toEqual([true, announced])
})
