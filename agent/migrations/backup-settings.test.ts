import { afterEach, beforeEach, describe, expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ResourceClient } from '../../api/client/client.ts'
import { type LocalApi, startLocalApi } from '../../api/local/local-api.ts'
import { configmaps, namespaces } from '../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../api/schema/generated/types/core-v1.ts'
import { systemClock as clock } from '../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../mesh/logger/logger.ts'
import { MemoryStore } from '../../mesh/store/test/memory.ts'
import type { Schedule } from '../feature/data/backup/scheduled/settings.ts'
import { backupObject, scheduleOf, volumeSettingsOf } from '../feature/data/backup/settings/schema.ts'
import { confirmedKeep, readConfigMap } from '../feature/data/backup/settings/stored.ts'
import type { VolumeSettings } from '../feature/data/backup/volume/model/settings.ts'
import { dataDirectoryAt } from '../framework/data-directory.ts'
import { backupSettings } from './backup-settings.ts'
import type { MigratedCluster } from './migration.ts'

/** The ConfigMaps as the code of 0.6.0 has stored them, and the settings that it has read from them. */
interface Recorded {
  name: string
  objects: ConfigMap[]
  /** With an invalid schedule, 0.6.0 takes a backup daily and removes none. */
  schedule: Schedule | 'invalid'
  volumes: VolumeSettings
}

const recorded: Recorded[] = readFileSync(
  join(import.meta.dir, '../../test/fixtures/backup-settings-0.6.0.jsonl'),
  'utf8',
)
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line))

const dayMs = 24 * 3600_000
let store: MemoryStore
let localApi: LocalApi
let api: ResourceClient<ConfigMap>

const cluster = (isConfirmed = false): MigratedCluster => ({
  view: localApi.registry.view(),
  client: localApi.client('system:skein:test'),
  store,
  directory: dataDirectoryAt('/unused'),
  nodeName: 's1',
  isConfirmed,
})

beforeEach(async () => {
  store = new MemoryStore({ clock })
  localApi = await startLocalApi({ store, clock, log, peer: 'p' })
  await cluster()
    .client.resource(namespaces)
    .create({ metadata: { name: 'kube-system' } })
  api = cluster().client.resource(configmaps, 'kube-system')
})
afterEach(() => localApi.stop())

async function migrate(isConfirmed = false): Promise<void> {
  for (const write of await backupSettings.plan(cluster(isConfirmed))) await write()
  expect(await backupSettings.plan(cluster(isConfirmed))).toEqual([])
}

async function inForce(): Promise<object> {
  const data = (await readConfigMap(cluster().client, backupObject))?.data
  return { schedule: scheduleOf(data), volumes: volumeSettingsOf(data) }
}

describe.each(recorded.map((one) => [one.name, one] as const))(
  'a cluster with %s',
  (_, { objects, schedule, volumes }) => {
    const expected = { schedule: schedule === 'invalid' ? { everyMs: dayMs, keep: 1000 } : schedule, volumes }
    beforeEach(async () => {
      for (const object of objects) await api.create(structuredClone(object))
    })

    test('keeps its settings through the upgrade and its confirmation', async () => {
      expect(await backupSettings.objections!(cluster())).toHaveLength(schedule === 'invalid' ? 1 : 0)
      await migrate()
      expect(await inForce()).toEqual(expected)
      await migrate(true)
      expect(await inForce()).toEqual(expected)
      expect((await api.list()).items.map(({ metadata }) => metadata!.name)).toEqual(['skein-backup'])
    })

    test.each([false, true])(
      'prunes by the same number before and after each write (confirmed: %p)',
      async (isConfirmed) => {
        for (const write of await backupSettings.plan(cluster(isConfirmed))) {
          expect(await confirmedKeep(cluster().client)).toBe(expected.schedule.keep)
          await write()
        }
        expect(await inForce()).toEqual(expected)
      },
    )

    test('does not get a removed setting back at the next start', async () => {
      await migrate()
      await api.update({ metadata: backupObject, data: {} })
      await migrate()
      expect(await inForce()).toEqual({ schedule: { everyMs: dayMs, keep: 7 }, volumes: {} })
    })
  },
)

const formerSchedule = (): ConfigMap => ({ metadata: { name: 'skein-snapshots' }, data: { keep: '30' } })

test('a new cluster needs no write', async () => {
  expect(await backupSettings.plan(cluster(true))).toEqual([])
})

test.each([false, true])('an outdated plan overwrites nothing (confirmed: %p)', async (isConfirmed) => {
  await api.create({ metadata: backupObject })
  await api.create(formerSchedule())
  const writes = await backupSettings.plan(cluster(isConfirmed))
  await api.update({ metadata: backupObject, data: { keep: '60' } })
  await api.update({ ...formerSchedule(), data: { every: '6h' } })
  expect(writes).toHaveLength(2)
  for (const write of writes) await expect(write()).rejects.toThrow()
  await migrate(isConfirmed)
  expect((await api.get(backupObject.name)).data).toEqual({ every: '6h', keep: '60' })
})

test('an immutable skein-backup is an objection, and its backups are still kept', async () => {
  await api.create({ metadata: backupObject, immutable: true })
  await api.create(formerSchedule())
  expect(await backupSettings.objections!(cluster())).toEqual([expect.stringContaining('immutable, and lacks keep')])
  await migrate(true)
  expect(await confirmedKeep(cluster().client)).toBe(30)
})
