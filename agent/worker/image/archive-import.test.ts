import { afterAll, beforeAll, expect, test } from 'bun:test'
import {
  closeSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { writeImageArchive } from '../../../test/fixtures/images/archive.ts'
import { makeImages } from '../../../test/fixtures/images/make.ts'
import { readImageArchive } from '../oci/archive.ts'
import { testInNamespace } from '../test/namespace.ts'
import { TestNode } from '../test/node.ts'

/** A copy whose largest part, a layer, has another byte in its middle. */
async function damage(archive: string, copy: string): Promise<void> {
  copyFileSync(archive, copy)
  const parts = [...(await readImageArchive(archive))[0]!.blobs.values()].flatMap((blob) => {
    return 'offset' in blob ? [blob] : []
  })
  const layer = parts.toSorted((a, b) => b.sizeBytes - a.sizeBytes)[0]!
  const file = openSync(copy, 'r+')
  writeSync(file, Buffer.from([0xa5]), 0, 1, layer.offset + Math.floor(layer.sizeBytes / 2))
  closeSync(file)
}

testInNamespace(
  'image archives in a node, with a real runtime',
  import.meta.path,
  { fetch: () => makeImages(['busybox']) },
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'skein-archives-'))
    const whole = makeImages(['busybox'])[0]!
    const damaged = join(folder, 'damaged.tar')
    let node: TestNode
    beforeAll(async () => {
      await damage(whole, damaged)
      writeFileSync(join(folder, 'text.tar'), 'no archive')
      node = await TestNode.start({ images: [], imageDirectory: folder })
    })
    afterAll(async () => {
      await node.destroy()
      rmSync(folder, { recursive: true })
    })

    test('of a registry that has settings of its own, which stay as they are', async () => {
      const settings = join(node.directory, 'worker/certs.d/registry.example:5000')
      mkdirSync(settings, { recursive: true })
      writeFileSync(join(settings, 'hosts.toml'), 'server = "https://registry.example:5000"\n')
      const archive = join(folder, 'own.archive')
      const layers = [join(folder, 'layer')]
      mkdirSync(layers[0]!)
      writeImageArchive(archive, { name: 'registry.example:5000/own:1', layers, config: {} }, join(folder, 'work'))
      expect(await node.worker.importImages(archive)).toEqual(['registry.example:5000/own:1'])
      expect(await node.worker.importImages(archive)).toEqual(['registry.example:5000/own:1'])
      expect(readdirSync(settings)).toEqual(['hosts.toml'])
    })

    test('damaged ones do not keep a node from starting, and their layers are not taken', async () => {
      const error = await node.worker.importImages(damaged).catch((error: Error) => error)
      expect(String(error)).toContain('digest')
      expect(await node.worker.importImages(whole)).toEqual(['skein.local/busybox:1'])
    })
  },
)
