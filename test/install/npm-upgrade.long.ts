import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { makeScratch } from '../executable/built.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { Container } from '../lab/container.ts'
import { runFirstPod } from './first-pod.ts'
import { installFromNpm } from './npm-host.ts'
import { checksumsIn, serviceFacts, trustedRelease } from './upgraded-host.ts'

setDefaultTimeout(900_000)
const scratch = makeScratch('npm-up')
let container: Container

beforeAll(async () => {
  container = await Container.start('npm-up', makeImages(['busybox']))
  await installFromNpm(container, scratch.path)
})

afterAll(async () => {
  await container?.remove()
  scratch.remove()
})

test("skein upgrade replaces the file behind npm's link, while the service and the pod keep running", async () => {
  await runFirstPod(container)
  const { path, sha256 } = await trustedRelease(container, scratch.path)
  const before = await serviceFacts(container)
  await container.output(['skein', 'upgrade', path, '--min-healthy', '30s'], { timeoutMs: 900_000 })
  expect([await serviceFacts(container), await checksumsIn(container)]).toEqual([before, sha256])
  await container.output(['sh', '-c', 'test -L "$(command -v skein)"'])
})
