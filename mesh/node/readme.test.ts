import { expect } from 'bun:test'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { testAsRoot } from '../../test/lab/as-root.ts'
import { output } from '../../test/lab/command.ts'

const mesh = join(import.meta.dir, '..')

testAsRoot(
  "the README's example runs as printed",
  async () => {
    const readme = await Bun.file(join(mesh, 'README.md')).text()
    const example = /^```ts\n(.*?)\n```$/ms.exec(readme)![1]!
    expect(example.split('\n').length).toBeLessThanOrEqual(25)
    const directory = mkdtempSync(join(tmpdir(), 'skein-mesh-example-'))
    try {
      symlinkSync(mesh, join(directory, 'mesh'))
      writeFileSync(join(directory, 'example.ts'), example)
      const command = [process.execPath, join(directory, 'example.ts'), join(directory, 'data')]
      // In its own network, its ports are free and its multicast reaches nobody.
      const isolated = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh', ...command]
      expect((await output(isolated, { timeoutMs: 240_000 })).trim()).toBe(/prints `(.+?)`/.exec(readme)![1]!)
    } finally {
      rmSync(directory, { recursive: true })
    }
  },
  300_000,
)
