import '../../../../test/lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { volumeDriver } from '../../../../api/object/volume-kind.ts'
import { failureOf } from '../../../../test/lab/failure.ts'
import { unmountBelow } from '../../host/mount.ts'
import { ReplicatedMounts } from './replicated-mounts.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-mounts-'))
afterAll(() => {
  unmountBelow([root])
  rmSync(root, { recursive: true })
})

const open = () => new ReplicatedMounts({ directory: join(root, 'own'), kubelet: { path: root } })
const volume = (mountOptions: string[], volumeHandle = 'v') => ({
  metadata: { name: 'v' },
  spec: { csi: { driver: volumeDriver, volumeHandle }, mountOptions },
})

test('honours or refuses mount options, and finds its mounts after a restart', async () => {
  const [data, mounts] = [join(root, 'data'), open()]
  mkdirSync(data)
  mounts.provider = {
    pathOf: () => data,
    usageOf: async () => undefined,
    usersChanged() {},
    async linger() {},
    async shutDown() {},
    async untilDrained() {},
    resume() {},
  }
  expect(String(await failureOf(mounts.mount('a', volume(['nobarrier']), false)))).toContain(
    '"nobarrier" is not supported',
  )
  expect(String(await failureOf(mounts.mount('a', volume([], 'other'), false)))).toContain('volumeHandle')
  const [reader, writer] = [
    await mounts.mount('a', volume(['noexec,ro']), false),
    await mounts.mount('b', volume([]), false),
  ]
  expect(() => writeFileSync(join(reader.path, 'file'), '')).toThrow('EROFS')
  writeFileSync(join(writer.path, 'file'), '')
  const exclusive = { ...volume([]), spec: { ...volume([]).spec, accessModes: ['ReadWriteOncePod'] } }
  expect(String(await failureOf(mounts.mount('c', exclusive, false)))).toContain('already in use by another pod')
  const restarted = open()
  await restarted.mount('b', volume([]), false)
  expect(restarted.podsOf('v').sort()).toEqual(['a', 'b'])
  for (const uid of ['a', 'b']) restarted.release(uid)
  expect([mounts.podsOf('v'), restarted.podsOf('v')]).toEqual([[], []])
  expect([readdirSync(join(root, 'pods')), readdirSync(data)]).toEqual([[], ['file']])
})
