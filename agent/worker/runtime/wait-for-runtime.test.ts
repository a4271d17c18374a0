import { afterAll, beforeAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { messageOf } from '../../../test/lab/failure.ts'
import { testInNamespace } from '../test/namespace.ts'
import { createNodeDirectory, TestNode } from '../test/node.ts'
import { connectRuntime } from './connection.ts'
import { withRunningRuntime } from './wait-for-runtime.ts'

testInNamespace('commands while containerd restarts', import.meta.path, {}, () => {
  const directory = createNodeDirectory()
  let node: TestNode
  beforeAll(async () => {
    node = await TestNode.start({ directory, images: [] })
  })
  afterAll(() => node.destroy())

  const killContainerd = () => process.kill(node.worker.status().runtimePid!, 'SIGKILL')

  test('a command that arrives meanwhile waits', async () => {
    killContainerd()
    expect(await node.worker.withRuntime(() => node.worker.listImages())).not.toEqual([])
  })

  test('a command that is interrupted is repeated', async () => {
    let attempts = 0
    const images = await node.worker.withRuntime(() => {
      if (++attempts === 1) killContainerd()
      return node.worker.listImages()
    })
    expect([attempts, images.length > 0]).toEqual([2, true])
  })

  test('a command that fails for its own reason is not repeated', async () => {
    let attempts = 0
    const failing = node.worker.withRuntime(() => Promise.reject(new Error(`attempt ${++attempts}`)))
    expect(await messageOf(failing)).toBe('attempt 1')
  })

  test('the wait ends with advice', async () => {
    const connection = connectRuntime(join(directory, 'absent.sock'))
    expect(await messageOf(withRunningRuntime({ connection }, async () => {}, 200))).toMatch(
      /^the container runtime has not responded for 0.2 s .*: see skein status/,
    )
  })
})
