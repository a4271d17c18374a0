import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { PodSpec } from '../../../../api/schema/generated/types/core-v1.ts'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { writeImageArchive } from '../../../../test/fixtures/images/archive.ts'
import { linesOf } from '../../../../test/lab/warning-lines.ts'
import { newPodWorkerState } from '../../model/state.ts'
import { defaultLimits } from '../../node/flags.ts'
import { connectRuntime } from '../../runtime/connection.ts'
import { testOnNode } from '../../test/namespace.ts'
import { stateDirectoryOf } from '../../test/node.ts'
import { ImageMounts } from '../image-mounts.ts'
import { ImageGarbageCollector } from './garbage-collector.ts'

testOnNode('images on a disk that fills or fails', import.meta.path, { images: [] }, (node) => {
  const connection = connectRuntime(join(stateDirectoryOf(node.directory), 'containerd.sock'))
  const mounts = new ImageMounts(connection, 'overlayfs')
  const nameOf = (release: number) => `skein.local/till:${release}`
  const archiveOf = (release: number) => join(node.directory, `${release}.tar`)
  const memory = newPodWorkerState()
  let spec: PodSpec
  let nowMs = 1e12
  let ofOtherNode = ''

  const open = (isKept = false) =>
    new ImageGarbageCollector({
      connection,
      mounts,
      log,
      client: node.client,
      nodeName: 'worker-1',
      dataDirectory: node.directory,
      clock: { ...systemClock, nowMs: () => (nowMs += 600_000), monotonicMs: () => 0 },
      pods: () => [{ pod: { spec }, memory, runtime: { sandboxes: [], containers: [] } }],
      isKept: () => isKept,
      // This machine's own disk may be above the default threshold.
      limits: { ...defaultLimits, highPercent: 100 },
      pageOfNode: async () => new Blob([ofOtherNode]).stream(),
    })
  const program = async () => join((await mounts.layersOf(nameOf(3)))[1]!.folder, 'program')

  beforeAll(async () => {
    await node.client.resource(nodes).create({ metadata: { name: 'other' } })
    const layers = ['base', 'own'].map((name) => join(node.directory, name))
    for (const layer of layers) mkdirSync(layer)
    for (const release of [1, 2, 3]) {
      writeFileSync(join(layers[1]!, 'program'), `release ${release}`, { mode: 0o750 })
      writeImageArchive(
        archiveOf(release),
        { name: nameOf(release), layers, config: {} },
        join(node.directory, 'layout'),
      )
      await node.worker.importImages(archiveOf(release))
    }
    // Its own collector would look at the same layers.
    await node.worker.stop()
  })
  afterAll(() => connection.close())

  test('one that is only a volume stays, and the release before it, also for the next agent', async () => {
    const first = open(true)
    for (const release of [2, 1, 3]) {
      spec = { containers: [], volumes: [{ name: 'v', image: { reference: nameOf(release) } }] }
      await first.collect()
    }
    const next = open()
    await next.collect()
    const { spareBytes } = next
    expect(spareBytes).toBeGreaterThan(0)
    expect([await next.collect({ neededBytes: spareBytes }), next.spareBytes]).toEqual([spareBytes, 0])
    await next.collect({ isShort: true })
    const names = (await connection.images.listImages({})).images.flatMap(({ repoTags }) => repoTags)
    expect(names.filter((name) => name.includes('till')).sort()).toEqual([nameOf(1), nameOf(3)])
  })

  test('damage is found when a container fails, and only the right content is taken for it', async () => {
    spec = { containers: [{ name: 'main', image: nameOf(3) }] }
    await open().verify()
    writeFileSync(await program(), '\0'.repeat(9))
    memory.failures.set('main', { waiting: { reason: '', message: '' }, delayMs: 0, retryAtMs: 0 })
    const collector = open()
    ofOtherNode = 'release 4'
    await collector.verify()
    expect(linesOf(collector.integrity!.warnings)).toEqual([expect.stringContaining(`${nameOf(3)} is damaged`)])
    ofOtherNode = 'release 3'
    await collector.verify()
    expect(linesOf(collector.integrity!.warnings)).toEqual([])
    expect([readFileSync(await program(), 'utf8'), statSync(await program()).mode & 0o777]).toEqual([
      'release 3',
      0o750,
    ])
  })

  test('an imported one that nobody can mend stays until it is imported again', async () => {
    rmSync(await program())
    ofOtherNode = ''
    const collector = open(true)
    await collector.verify()
    await collector.collect()
    expect(linesOf(collector.integrity!.warnings)).toHaveLength(1)
    await collector.beforeImport(archiveOf(3))
    await node.startWorker()
    await node.worker.importImages(archiveOf(3))
    expect(readFileSync(await program(), 'utf8')).toBe('release 3')
  })
})
