/** Tests that run in namespaces of their own (network, mounts), alone or around a node. */
import '../../../test/lab/needs-root.ts'
import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { join } from 'node:path'
import { embeddedPayload } from '../../payload/embedded.ts'
import { TestNode, type TestNodeOptions } from './node.ts'

export const insideNamespace = process.env.SKEIN_WORKER_NAMESPACE === '1'

/** What a hung run costs at most; each test in it has half of that. */
const limitMs = 900_000

export interface NamespaceOptions {
  /** Called outside: what comes from Debian has to be here before, since the namespace has no way out. */
  fetch?: () => void
  /** A line of the output that is shown although all is well. */
  shown?: RegExp
}

/** Runs a file again in namespaces of its own; they vanish with their last process. */
export async function runInNamespace(file: string): Promise<{ exitCode: number; output: string }> {
  if (!embeddedPayload()) {
    const maker = [process.execPath, join(import.meta.dir, '../../../scripts/payload/main.ts')]
    const { exitCode, stderr } = Bun.spawnSync(maker, { stdout: 'ignore', stderr: 'pipe' })
    if (exitCode !== 0) throw new Error(`the payload was not made: ${stderr}`)
  }
  const only = process.env.SKEIN_TEST_ONLY ? ['-t', process.env.SKEIN_TEST_ONLY] : []
  const child = Bun.spawn(
    [
      'unshare',
      '--net',
      '--mount',
      '--propagation',
      'private',
      process.execPath,
      'test',
      '--timeout',
      `${limitMs / 2}`,
      ...only,
      file,
    ],
    { stdout: 'pipe', stderr: 'pipe', env: { ...process.env, SKEIN_WORKER_NAMESPACE: '1' } },
  )
  const [stdout, stderr] = await Promise.all([child.stdout.text(), child.stderr.text()])
  return { exitCode: await child.exited, output: `${stdout}${stderr}` }
}

/** `file` is the caller's own `import.meta.path`, `define` defines its tests as `describe` would. */
export function testInNamespace(
  title: string,
  file: string,
  { fetch, shown }: NamespaceOptions,
  define: () => void,
): void {
  if (insideNamespace) {
    describe(title, define)
    return
  }
  test(
    title,
    async () => {
      fetch?.()
      const { exitCode, output } = await runInNamespace(file)
      if (shown) console.log(shown.exec(output)?.[0])
      if (exitCode !== 0) console.error(output)
      expect(exitCode).toBe(0)
    },
    limitMs,
  )
}

/** The same with a node that is started before the tests, and removed after them. */
export function testOnNode(
  title: string,
  file: string,
  options: TestNodeOptions & NamespaceOptions,
  define: (node: TestNode) => void,
): void {
  const fetch = () => {
    TestNode.images(options)
    options.fetch?.()
  }
  testInNamespace(title, file, { ...options, fetch }, () => {
    const node = new TestNode(options)
    beforeAll(() => node.start())
    define(node)
    // After what the tests have beside it.
    afterAll(() => node.destroy())
  })
}
