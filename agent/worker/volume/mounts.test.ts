import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { testAsRoot } from '../../../test/lab/as-root.ts'
import { output, run } from '../../../test/lab/command.ts'
import { SmallDisk } from '../../../test/lab/small-disk.ts'
import { until } from '../../../test/lab/until.ts'
import { testPod } from '../pod/test/model.ts'
import { MountPropagation } from '../runtime/generated/cri/api_pb.ts'
import { containerMounts, releaseSubPaths } from './mounts.ts'

let directory: string
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-mounts-'))
})
afterAll(() => rmSync(directory, { recursive: true, force: true }))

const mountsOf = (volumeMount: object, privileged = false, path = directory) => {
  const volumeMounts = [{ name: 'data', mountPath: '/data', ...volumeMount }]
  const container = { name: 'main', image: 'x', securityContext: { privileged }, volumeMounts }
  const volumes = new Map([['data', { path, readOnly: false }]])
  const settings = { attempt: 0, directory, volumes, environment: new Map(), podIPs: [], name: { hostname: 'x' } }
  return containerMounts(testPod({ containers: [container] }), container, settings)
}

test('mounts that reach the host are for privileged containers', async () => {
  const propagated = { mountPropagation: 'Bidirectional' }
  await expect(mountsOf(propagated)).rejects.toThrow('available only to privileged containers')
  const [mount] = await mountsOf(propagated, true)
  expect(mount!.propagation).toBe(MountPropagation.PROPAGATION_BIDIRECTIONAL)
})

testAsRoot(
  "a shared volume that hangs while its subPath is created blocks a child process, and none of the agent's threads",
  async () => {
    const share = join(directory, 'volumes/skein.local~share/files/mount')
    const disk = await SmallDisk.mount(share, 16)
    try {
      await output(['fsfreeze', '--freeze', share])
      const mounting = mountsOf({ subPath: 'uploads' }, false, share)
      const children = async () => (await run(['ps', '--ppid', `${process.pid}`, '-L', '-o', 'stat=,args='])).stdout
      await until('a child waits', async () => /^D\S* +skein-sub-path/m.test(await children()), 30_000).finally(() =>
        output(['fsfreeze', '--unfreeze', share]),
      )
      const [mount] = await mounting
      writeFileSync(join(mount!.hostPath!, 'file'), 'text')
      expect(readFileSync(join(share, 'uploads/file'), 'utf8')).toBe('text')

      symlinkSync('/', join(share, 'link'))
      await expect(mountsOf({ subPath: 'link' }, false, share)).rejects.toThrow('"link" leads out of its volume')
    } finally {
      releaseSubPaths(directory, 'main', 0)
      await disk.unmount()
    }
  },
  60_000,
)
