import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { makeScratch } from '../executable/built.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { Container } from '../lab/container.ts'
import { runFirstPod } from './first-pod.ts'
import { installFromNpm } from './npm-host.ts'

setDefaultTimeout(900_000)
const scratch = makeScratch('npm')
let container: Container

beforeAll(async () => {
  container = await Container.start('npm', makeImages(['busybox']))
  await installFromNpm(container, scratch.path)
})

afterAll(async () => {
  await container?.remove()
  scratch.remove()
})

test('the npm package installs the executable, from itself alone, and that runs a node with a pod', async () => {
  const { stdout } = await container.run(['npm', 'list', '--global', '--all', '--unicode', 'skein'])
  expect(stdout).toMatch(/^\S+\n└── skein@[\d.]+(-\w+)?\n+$/)
  expect(await runFirstPod(container)).toBe('started\n')
})
