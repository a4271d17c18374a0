import { afterAll, beforeAll, expect, test } from 'bun:test'
import { copyFileSync, mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeImageArchive } from '../../../test/fixtures/images/archive.ts'
import { output } from '../../../test/lab/command.ts'
import { messageOf } from '../../../test/lab/failure.ts'
import { readImageArchive } from '../oci/archive.ts'
import { testInNamespace } from '../test/namespace.ts'
import { createNodeDirectory, TestNode } from '../test/node.ts'
import { shortId } from './listing.ts'

testInNamespace('imports of one name, again and again', import.meta.path, {}, () => {
  const directory = createNodeDirectory()
  const [folder, worker, layer] = ['images', 'worker', 'layer'].map((name) => join(directory, name)) as [
    string,
    string,
    string,
  ]
  const app = 'skein.local/app:1'
  let node: TestNode

  beforeAll(async () => {
    for (const path of [folder, layer]) mkdirSync(path)
    node = await TestNode.start({ directory, images: [], imageDirectory: folder, diskMb: 200 })
  })
  afterAll(async () => {
    await node.destroy()
  })

  async function archive(release: string, name = app) {
    const file = join(directory, `${release}.tar`)
    writeFileSync(join(layer, 'program'), release)
    writeImageArchive(file, { name, layers: [layer], config: {} }, join(directory, 'layout'))
    const { manifest } = (await readImageArchive(file))[0]!
    return { file, byDigest: `skein.local/app@${manifest}` }
  }
  const imported = async (release: string, name = app) => {
    const made = await archive(release, name)
    await node.worker.importImages(made.file)
    return made.byDigest
  }
  const holderOf = async (tag: string) => (await node.worker.listImages()).find(({ tags }) => tags.includes(tag))
  const digests = async () => (await node.worker.listImages()).flatMap((image) => image.digests)
  const restart = async () => {
    await node.worker.stop()
    await node.startWorker()
    return (await holderOf(app))?.digests[0]
  }

  test('an archive in the folder moves a tag only when it is new', async () => {
    const place = async (release: string) => {
      const { file, byDigest } = await archive(release)
      copyFileSync(file, join(folder, 'app.tar'))
      return byDigest
    }
    const first = await place('first')
    expect(await restart()).toBe(first)
    const second = await imported('second')
    expect(await restart()).toBe(second)
    // As after an upgrade from a release that kept no record.
    rmSync(join(worker, 'image-archives.json'))
    expect(await restart()).toBe(second)
    await node.worker.removeImages([], true)
    await place('first')
    expect(await restart()).toBe(second)

    await place('not loaded before the next import')
    const third = await imported('third')
    expect(await restart()).toBe(third)
    const fourth = await place('fourth')
    expect(await restart()).toBe(fourth)
  })

  test('superseded images go when the disk fills, but not those with a tag, imported by digest, or named by a pod', async () => {
    const superseded = await imported('superseded')
    const pinned = await imported('pinned')
    await node.createPod('waits', {
      volumes: [{ name: 'missing', configMap: { name: 'missing' } }],
      containers: [{ name: 'main', image: pinned, volumeMounts: [{ name: 'missing', mountPath: '/missing' }] }],
    })
    await node.told('waits', 'FailedMount')
    const byDigest = await imported('by digest', (await archive('by digest')).byDigest)
    const current = await imported('current')
    await imported('other', 'skein.local/other:1')
    expect(await digests()).toContain(superseded)

    const { bavail, bsize } = statfsSync(worker)
    await output(['fallocate', '-l', `${bavail * bsize - 15e6}`, join(worker, 'filler')])
    await imported('last', 'skein.local/last:1')
    rmSync(join(worker, 'filler'))
    expect((await digests()).filter((name) => name.includes('/app@')).sort()).toEqual(
      [pinned, byDigest, current].sort(),
    )
    expect(await holderOf('skein.local/other:1')).toMatchObject({ source: 'imported', inUse: false })
    expect(await messageOf(node.worker.removeImages([pinned], false))).toContain('is in use')
  })

  test('remove takes an image with all its tags only when that is meant', async () => {
    await imported('other', 'skein.local/other:stable')
    const refusal = (...names: string[]) => messageOf(node.worker.removeImages(names, false))
    expect(await refusal('skein.local/other:1')).toContain('also tagged skein.local/other:stable')
    expect(await refusal('skein.local/last:1', 'unknown')).toContain('no such image')
    const { id } = (await holderOf('skein.local/other:1'))!
    await node.worker.removeImages([shortId(id), 'skein.local/last:1'], false)
    expect((await digests()).filter((name) => /other|last/.test(name))).toEqual([])
  })
})
