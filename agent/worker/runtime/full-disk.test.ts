import '../../../test/lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SmallDisk } from '../../../test/lab/small-disk.ts'
import { readHostCapabilities } from './host-capabilities.ts'

test('a full disk does not change the snapshotter', async () => {
  const root = mkdtempSync(join(tmpdir(), 'skein-full-'))
  const worker = join(root, 'worker')
  const disk = await SmallDisk.mount(worker, 8)
  try {
    expect(readHostCapabilities(worker).snapshotter).toBe('overlayfs')
    const store = join(worker, 'containerd/io.containerd.snapshotter.v1.overlayfs')
    mkdirSync(store, { recursive: true })
    writeFileSync(join(store, 'metadata.db'), '')
    await disk.fill()
    // Directories can take blocks that dd cannot.
    expect(() => {
      for (let index = 0; ; index++) mkdirSync(join(worker, `${index}`))
    }).toThrow('ENOSPC')
    expect(readHostCapabilities(worker).snapshotter).toBe('overlayfs')
  } finally {
    await disk.unmount()
    rmSync(root, { recursive: true })
  }
})
