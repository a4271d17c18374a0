/** This build opens the recorded data directory of an earlier release, and restores its backup. */
import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { copyFile, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { knownFeatureLevel, previousFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import { firstGreeting, objectsOf, volumeFileOf } from '../fixtures/releases/objects.ts'
import { Recording, type Seen } from '../fixtures/releases/recording.ts'
import { featureLevelOf } from '../lab/feature-level.ts'
import type { Lab } from '../lab/lab.ts'
import { expectEncryptedSecrets, expectRestrictedTenant, scheduleIn } from '../lab/migrated.ts'
import { claim, manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'

/** The oldest data, the cluster without safeguards, and the one that could lose backups. The long test has the others. */
export const recordingsOfCi: readonly string[] = ['0.1.0', '0.5.0-to-0.6.0', '0.6.0-schedule']

const flux = 'kustomize.toolkit.fluxcd.io'
const timeoutMs = 400_000
/** By default, the recorded history would expire after 30 days. */
const flags = ['--dht', 'none', '--history-maxage', '3650']

export function describeRecording(recording: Recording): void {
  describe(`the recording ${recording.name}`, () => {
    let lab: Lab
    let seen: Seen
    let server: Server

    async function startWithOldKubeconfig(node: Server): Promise<void> {
      await node.start()
      await node.ready()
      await copyFile(recording.path('kubeconfig'), node.kubeconfig)
    }

    async function expectWhole(node: Server): Promise<void> {
      expect(await objectsOf(node, seen.moreKinds)).toMatchObject(seen.objects)
      const schedule = scheduleIn(seen.schedule ?? 'every 1d; the newest 7 are kept')
      expect(scheduleIn(await node.ask('backup', 'schedule'))).toBe(schedule)
      await node.kubectl(['-n', 'shop', 'create', 'configmap', crypto.randomUUID()])
    }

    async function expectMigrated(node: Server): Promise<void> {
      expect(await featureLevelOf(node)).toBeGreaterThanOrEqual(previousFeatureLevel)
      await expectEncryptedSecrets(node)
      await expectRestrictedTenant(node, 'team')
      const pruned = { ...claim('pruned'), metadata: { name: 'pruned', labels: { [`${flux}/name`]: 'apps' } } }
      const create = ['create', '--dry-run=server', '--output', 'json', '-f', '-']
      const { metadata } = JSON.parse(await node.kubectl(create, { stdin: manifest(pruned) }))
      expect(metadata.annotations).toMatchObject({ [`${flux}/prune`]: 'disabled' })
    }

    beforeAll(async () => {
      seen = await recording.seen()
      lab = await recording.openLab()
      const prepare = ({ dataDirectory }: Server): Promise<void> => recording.unpack(dataDirectory)
      server = await lab.server(Recording.nodeName, { flags, images: ['busybox'], prepare })
      await startWithOldKubeconfig(server)
    }, timeoutMs)

    afterAll(() => lab?.close(), timeoutMs)

    const step = (title: string, run: () => Promise<void>): void => test(title, run, timeoutMs)

    step('opens with its objects, backup schedule and volume, and accepts the old kubeconfig', async () => {
      await expectWhole(server)
      expect(await volumeFileOf(server)).toBe(seen.volumeFile)
    })

    step('is migrated without a command, and can still be rolled back', async () => {
      await expectMigrated(server)
      expect(await featureLevelOf(server)).toBeLessThan(knownFeatureLevel)
    })

    step('has its history', async () => {
      const log = await server.ask('log', 'configmap/settings', '-n', 'shop', '--output', 'json')
      const [, newest] = /"revision": ?(\d+)/.exec(log)!
      expect(await server.ask('show', newest!)).toContain(firstGreeting)
    })

    step('keeps its backups when it takes another', async () => {
      await server.ask('backup', 'take')
      expect(await readdir(join(server.dataDirectory, 'snapshots'))).toEqual(expect.arrayContaining(seen.backups))
    })

    step('is whole after the confirmation and a restart', async () => {
      await server.ask('upgrade', 'confirm')
      await untilEqual('the feature level', () => featureLevelOf(server), knownFeatureLevel)
      await server.end('SIGKILL')
      await startWithOldKubeconfig(server)
      await expectWhole(server)
    })

    if (recording.name === '0.5.0-to-0.6.0')
      step('keeps the PVC of a HelmChart that is deleted', async () => {
        await server.kubectl(['-n', 'shop', 'delete', 'helmchart', 'store', '--timeout=200s'])
        const left = await server.kubectl(['-n', 'shop', 'get', 'configmap,pvc', '--output', 'name'])
        expect(left.split('\n').filter((name) => name.endsWith('/store'))).toEqual(['persistentvolumeclaim/store'])
      })

    step('has a backup that restores on a new server, whole and migrated', async () => {
      await server.end('SIGTERM')
      const restored = await lab.server('new', { flags, images: [] })
      const key = ['--recovery-key-file', recording.path('recovery-key')]
      await restored.ask('backup', 'restore', recording.path('backup.snapshot'), ...key, '--name', restored.name)
      await startWithOldKubeconfig(restored)
      await expectWhole(restored)
      await expectMigrated(restored)
      expect(await featureLevelOf(restored)).toBe(previousFeatureLevel)
    })
  })
}
