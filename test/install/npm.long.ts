import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { join } from 'node:path'
import { makeScratch, mustRun, root } from '../executable/built.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { Container } from '../lab/container.ts'
import { runFirstPod } from './first-pod.ts'
import { checksumsIn, serviceFacts, trustedRelease } from './upgraded-host.ts'

const limitMs = 900_000

describe('the npm package', () => {
  const scratch = makeScratch('npm')
  let container: Container

  beforeAll(async () => {
    // The executable is there; without scripts npm does not build another.
    mustRun(['npm', 'pack', '--ignore-scripts', '--pack-destination', scratch.path], {}, root)
    container = await Container.start('npm', makeImages(['busybox']))
  }, limitMs)

  afterAll(async () => {
    await container?.remove()
    scratch.remove()
  }, limitMs)

  test(
    'installs the executable, from itself alone, and that runs a node with a pod',
    async () => {
      const [file] = new Bun.Glob('skein-*.tgz').scanSync(scratch.path)
      // The container has no network.
      await container.output(['npm', 'install', '--global', join(scratch.path, file!)], { timeoutMs: limitMs })
      const { stdout } = await container.run(['npm', 'list', '--global', '--all', '--unicode', 'skein'])
      expect(stdout).toMatch(/^\S+\n└── skein@[\d.]+(-\w+)?\n+$/)
      expect(await runFirstPod(container)).toBe('started\n')
    },
    limitMs,
  )

  test(
    "skein upgrade replaces the file behind npm's link, while the service and the pod keep running",
    async () => {
      const { path, sha256 } = await trustedRelease(container, scratch.path)
      const before = await serviceFacts(container)
      await container.output(['skein', 'upgrade', path, '--min-healthy', '30s'], { timeoutMs: limitMs })
      expect([await serviceFacts(container), await checksumsIn(container)]).toEqual([before, sha256])
      await container.output(['sh', '-c', 'test -L "$(command -v skein)"'])
    },
    limitMs,
  )
})
