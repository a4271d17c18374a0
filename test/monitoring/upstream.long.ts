/** Kubernetes' own tests of instrumentation and of autoscalers that need no cloud. A pattern chooses among them. */

import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TestedCluster } from '../conformance/cluster.ts'
import { excusedPattern } from '../conformance/groups.ts'
import { build, built } from '../conformance/programs.ts'
import { unoptimised } from '../fixtures/go-flags.ts'
import { writeImageArchive } from '../fixtures/images/archive.ts'
import { copyLibraries, path, unpack } from '../fixtures/images/root.ts'
import { TestRegistry } from '../fixtures/registry/registry.ts'
import { output } from '../lab/command.ts'

setDefaultTimeout(12 * 3600_000)
const focus = process.env.SKEIN_PATTERN ?? 'sig-instrumentation|Feature:HPA'
const repository = 'e2e-test-images/resource-consumer'
let cluster: TestedCluster

/** The image that uses as much processor time and memory as a test tells it to. */
async function addConsumer(): Promise<void> {
  if (existsSync(join(built.images, 'docker/registry/v2/repositories', repository, '_manifests'))) return
  const scratch = mkdtempSync(join(tmpdir(), 'skein-consumer-'))
  const registry = await TestRegistry.start(5094, { storage: built.images })
  try {
    const root = unpack(scratch, 'stress', ['stress'])
    copyLibraries(unpack(scratch, 'libc', ['libc6']), root, /^(?:libc|libm|ld-linux.*)\.so/)
    // It needs one module more than the tests do, in the version that Kubernetes names.
    cpSync(join(import.meta.dir, '../conformance/go'), join(scratch, 'go'), { recursive: true })
    for (const [program, folder] of Object.entries({ consumer: '', 'consume-cpu/consume-cpu': '/consume-cpu' })) {
      const go = ['go', '-C', join(scratch, 'go'), 'build', unoptimised, '-mod=mod', '-o', join(root, program)]
      const source = `k8s.io/kubernetes/test/images/resource-consumer${folder}`
      await output([...go, source], { env: { CGO_ENABLED: '0' }, timeoutMs: 3600_000 })
    }
    const config = { Env: [`PATH=${path}`], Entrypoint: ['/consumer'] }
    const image = { name: `registry.k8s.io/${repository}:1.14`, layers: [root], config }
    writeImageArchive(join(scratch, 'image.tar'), image, join(scratch, 'layout'))
    await registry.push(join(scratch, 'image.tar'))
  } finally {
    await registry.remove()
    rmSync(scratch, { recursive: true, force: true })
  }
}

beforeAll(async () => {
  await build()
  await addConsumer()
  cluster = await TestedCluster.open('watched', 4)
})
afterAll(() => cluster?.close())

test("Kubernetes' tests pass", async () => {
  // Most want a core to themselves.
  const processes = Number(process.env.SKEIN_PROCESSES ?? 1)
  const choice = { name: 'monitoring', focus, skip: excusedPattern, labels: '!Alpha', processes }
  const { failures } = await cluster.run(choice)
  expect(failures).toEqual([])
})
